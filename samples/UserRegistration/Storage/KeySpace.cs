namespace UserRegistration.Storage;

/// <summary>Represents the optional prefix of a sample's keys (the <c>KeySpace</c> setting), which lets multiple samples share a Redis server.</summary>
public sealed record KeySpace(string? Name)
{
    public string AddPrefix(string key) => string.IsNullOrEmpty(Name) ? key : $"{Name}:{key}";
}

namespace DocumentEditor.SignIn;

/// <summary>Validates that a user name can be used as the owner of a lease (<c>LeaseOptions.Owner</c>).</summary>
public static class UserName
{
    public const int MaxLength = 60;

    public static bool IsValid(string? name) => name is { Length: >= 1 and <= MaxLength } && !string.IsNullOrWhiteSpace(name) && !name.Any(char.IsControl);
}

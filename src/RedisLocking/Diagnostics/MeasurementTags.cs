namespace RedisLocking.Diagnostics;

/// <summary>Represents up to two tags of a measurement.</summary>
internal readonly record struct MeasurementTags(string? Name, string? Value, string? SecondName = null, string? SecondValue = null)
{
    public int Count => (Name, SecondName) switch
    {
        (null, _) => 0,
        (_, null) => 1,
        _ => 2,
    };
}

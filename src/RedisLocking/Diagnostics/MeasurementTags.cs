namespace RedisLocking.Diagnostics;

/// <summary>Up to two tags of a measurement.</summary>
internal readonly record struct MeasurementTags(string? Name, string? Value, string? SecondName = null, string? SecondValue = null)
{
    public int Count => Name is null ? 0 : SecondName is null ? 1 : 2;
}

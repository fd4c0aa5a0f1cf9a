using System.Text.Json.Serialization;

namespace RedisLocking.Optimistic.Tests.Values;

/// <summary>A mutable type with a version property.</summary>
internal sealed class Account
{
    public int Balance { get; set; }

    [Version]
    public long Version { get; set; }
}

/// <summary>An immutable type with a version property.</summary>
internal sealed record Page(string Text, [property: Version] long Version);

internal sealed class TwoVersions
{
    [Version]
    public long First { get; set; }

    [Version]
    public long Second { get; set; }
}

internal sealed class TextVersion
{
    [Version]
    public string Version { get; set; } = "";
}

[JsonSerializable(typeof(Account))]
[JsonSerializable(typeof(Page))]
internal sealed partial class GeneratedContext : JsonSerializerContext;

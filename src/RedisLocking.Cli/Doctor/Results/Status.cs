using System.Text.Json.Serialization;

namespace RedisLocking.Cli.Doctor;

/// <summary>Specifies the result of a check. A greater value is worse.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Status>))]
internal enum Status
{
    /// <summary>The check does not apply, or needs a feature that does not work.</summary>
    [JsonStringEnumMemberName("skipped")]
    Skipped,

    [JsonStringEnumMemberName("ok")]
    Ok,

    /// <summary>The check is inconclusive, for example because the server doesn't report the required information, or a scan took too long.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    [JsonStringEnumMemberName("warning")]
    Warning,

    [JsonStringEnumMemberName("failed")]
    Failed,
}

using System.Text.Json.Serialization;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Represents an event that <c>run --json</c> or <c>elect --json</c> writes to standard error, because the command uses standard output.
/// </summary>
/// <param name="Event"><c>acquired</c>, <c>lost</c>, <c>ended</c>, <c>skipped</c> or <c>clash</c>.</param>
/// <param name="Name">The lock.</param>
/// <param name="Token">The fencing token, which the command receives in REDISLOCK_TOKEN.</param>
/// <param name="Waited">How long redislock waited for the lock, in seconds.</param>
/// <param name="Why">The reason why the lease was lost or the occurrence was skipped.</param>
/// <param name="ExitCode">The exit code of the command.</param>
/// <param name="Warning">The warning about another command or schedule that uses the same key.</param>
internal sealed record RunEvent(
    string Event, string Name, long? Token, double? Waited = null, string? Why = null, int? ExitCode = null, string? Warning = null);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RunEvent))]
internal sealed partial class RunJson : JsonSerializerContext;

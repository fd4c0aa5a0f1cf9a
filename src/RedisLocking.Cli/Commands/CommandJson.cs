using System.Text.Json.Serialization;
using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Commands;

/// <summary>Represents the output of <c>acquire --json</c>.</summary>
internal sealed record LeaseGranted(string Lease, string Name, long Token, double ExpiresIn);

/// <summary>Represents the output of <c>release --json</c>.</summary>
internal sealed record LeaseReleased(bool Released);

/// <summary>Represents the output of <c>retry --json</c>.</summary>
internal sealed record RetryAccepted(string Name, DateTimeOffset Occurrence, int Attempt);

/// <summary>Represents the output of <c>trigger --json</c>.</summary>
internal sealed record TriggerAccepted(string Name);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(LeaseGranted))]
[JsonSerializable(typeof(LeaseReleased))]
[JsonSerializable(typeof(LeaseView))]
[JsonSerializable(typeof(BreakResult))]
[JsonSerializable(typeof(EventView))]
[JsonSerializable(typeof(IReadOnlyList<LockView>))]
[JsonSerializable(typeof(IReadOnlyList<WaitView>))]
[JsonSerializable(typeof(IReadOnlyList<JobView>))]
[JsonSerializable(typeof(RetryAccepted))]
[JsonSerializable(typeof(TriggerAccepted))]
internal sealed partial class CommandJson : JsonSerializerContext;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Represents a call whose reply has reached its process.</summary>
/// <param name="Call">The call.</param>
/// <param name="SentAt">The time when the process sent the request.</param>
/// <param name="RanAt">The time when the server ran it.</param>
/// <param name="ArrivedAt">The time when the reply arrived.</param>
internal sealed record CompletedCall(Call Call, TimeSpan SentAt, TimeSpan RanAt, TimeSpan ArrivedAt);

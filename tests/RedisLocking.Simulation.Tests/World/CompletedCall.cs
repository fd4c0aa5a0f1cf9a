namespace RedisLocking.Simulation.Tests.World;

/// <summary>A call whose reply has reached its process.</summary>
/// <param name="Call">The call.</param>
/// <param name="SentAt">When the process sent the request.</param>
/// <param name="RanAt">When the server ran it.</param>
/// <param name="ArrivedAt">When the reply arrived.</param>
internal sealed record CompletedCall(Call Call, TimeSpan SentAt, TimeSpan RanAt, TimeSpan ArrivedAt);

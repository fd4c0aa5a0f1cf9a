using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Server.Bodies;

namespace RedisLocking.Server.Tests.Limits;

/// <summary>Creates memory budgets that don't depend on the memory of the machine.</summary>
internal static class TestMemory
{
    public static BodyMemory Create(long limit, TimeProvider time) => new(limit, time, new SlowClients(time, NullLogger<SlowClients>.Instance));
}

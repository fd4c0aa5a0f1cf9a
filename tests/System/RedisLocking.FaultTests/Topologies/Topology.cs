using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Represents a Redis topology that the tests of a class share. A test that injects server faults starts dedicated servers.</summary>
public abstract class Topology : IAsyncLifetime
{
    // On a busy machine, the first connection to a running server can take longer than the default deadline.
    internal static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(20);

    /// <summary>Opens a provider with a separate connection, which simulates another process.</summary>
    public abstract RedisLockProvider Open();

    /// <inheritdoc/>
    public abstract ValueTask InitializeAsync();

    /// <inheritdoc/>
    public abstract ValueTask DisposeAsync();

    internal static RedisLockProvider Open(string connectionString) =>
        new(new RedisLockOptions { ConnectionString = connectionString, OperationDeadline = CallDeadline });
}

/// <summary>Runs a single server with an append-only file.</summary>
public sealed class StandaloneWithAof : StandaloneTopology
{
    public StandaloneWithAof()
        : base(new RedisServerOptions { AppendOnly = true })
    {
    }
}

/// <summary>Runs a single server without persistence.</summary>
public sealed class StandaloneInMemory : StandaloneTopology
{
    public StandaloneInMemory()
        : base(new RedisServerOptions())
    {
    }
}

/// <summary>Runs a single server that requires a password.</summary>
public sealed class StandaloneWithPassword : StandaloneTopology
{
    public StandaloneWithPassword()
        : base(new RedisServerOptions { Password = "correct-horse" })
    {
    }
}

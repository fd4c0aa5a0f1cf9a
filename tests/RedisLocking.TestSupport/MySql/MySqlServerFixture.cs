using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>
/// A MariaDB or MySQL that tests share: <c>[assembly: AssemblyFixture(typeof(MySqlServerFixture))]</c>, or a class fixture. Each
/// test has a database of its own.
/// </summary>
public sealed class MySqlServerFixture : IAsyncLifetime
{
    private MySqlServer? _server;

    /// <summary>The server.</summary>
    public MySqlServer Server => _server ?? throw new InvalidOperationException("The fixture was not initialized.");

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => _server = await MySqlServer.StartAsync();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}

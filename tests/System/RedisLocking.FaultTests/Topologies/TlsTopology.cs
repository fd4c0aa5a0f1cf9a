using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Runs a single server with TLS. A connection string can't specify a trusted certificate, so the connection is application-managed.</summary>
public sealed class TlsTopology : Topology
{
    private readonly List<IConnectionMultiplexer> _connections = [];
    private RedisTls? _redis;

    public override RedisLockProvider Open()
    {
        var options = ConfigurationOptions.Parse(_redis!.ConnectionString);
        options.CertificateValidation += (_, certificate, _, _) => certificate?.GetCertHashString() == _redis.Certificate.GetCertHashString();
        options.ConnectTimeout = (int)CallDeadline.TotalMilliseconds;
        var connection = ConnectionMultiplexer.Connect(options);
        _connections.Add(connection);
        return new RedisLockProvider(connection, new RedisLockOptions { OperationDeadline = CallDeadline });
    }

    public override async ValueTask InitializeAsync() => _redis = await RedisTls.StartAsync();

    public override async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
            connection.Dispose();
        if (_redis is not null)
            await _redis.DisposeAsync();
    }
}

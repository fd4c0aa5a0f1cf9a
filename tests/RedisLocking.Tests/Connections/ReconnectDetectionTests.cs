using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using NSubstitute;
using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Verifies which events of a client count as a reconnect, after which all leases are renewed.</summary>
[Tier.Unit]
public sealed class ReconnectDetectionTests : IAsyncLifetime
{
    private readonly IConnectionMultiplexer _client = Substitute.For<IConnectionMultiplexer>();
    private readonly IServer _primary = CreateServer(port: 7000, isConnected: true);
    private readonly IServer _lateServer = CreateServer(port: 7001, isConnected: false);
    private RedisConnection _connection = null!;
    private int _reconnects;

    public async ValueTask InitializeAsync()
    {
        _client.GetServers().Returns([_primary, _lateServer]);
        _connection = RedisConnection.FromClient(_client, new MonotonicClock(TimeProvider.System), NullLogger.Instance);
        _connection.WhenReconnected(() => _reconnects++);
        await _connection.OpenAsync();
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void First_connection_that_completes_late_is_not_a_reconnect(bool isReplica)
    {
        _lateServer.IsConnected.Returns(true);
        _lateServer.IsReplica.Returns(isReplica);

        _client.ConnectionRestored += Raise.EventWith(_client, CreateEvent(_lateServer, ConnectionFailureType.None));
        RaiseConfigurationChanged();

        _reconnects.ShouldBe(0);
    }

    [Fact]
    public void Changed_role_counts_as_one_reconnect_although_no_connection_has_failed()
    {
        _primary.IsReplica.Returns(true);

        RaiseConfigurationChanged();
        RaiseConfigurationChanged();

        _reconnects.ShouldBe(1);
    }

    [Fact]
    public void Reconfiguration_after_a_failed_connection_is_a_reconnect()
    {
        _client.ConnectionFailed += Raise.EventWith(_client, CreateEvent(_primary, ConnectionFailureType.SocketClosed));

        RaiseConfigurationChanged();

        _reconnects.ShouldBe(1);
    }

    private static IServer CreateServer(int port, bool isConnected)
    {
        var server = Substitute.For<IServer>();
        server.EndPoint.Returns(new IPEndPoint(IPAddress.Loopback, port));
        server.IsConnected.Returns(isConnected);
        return server;
    }

    private ConnectionFailedEventArgs CreateEvent(IServer server, ConnectionFailureType failure) =>
        new(_client, server.EndPoint, ConnectionType.Interactive, failure, new IOException(), physicalName: "");

    private void RaiseConfigurationChanged() => _client.ConfigurationChanged += Raise.EventWith(_client, new EndPointEventArgs(_client, _primary.EndPoint));
}

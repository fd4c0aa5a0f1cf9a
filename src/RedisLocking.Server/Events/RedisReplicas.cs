using System.Text.Json;
using System.Threading.Channels;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Stores;
using StackExchange.Redis;

namespace RedisLocking.Server.Events;

/// <summary>
/// Exchanges events with the other replicas, in batches on one channel of their common Redis. A lost message, or more events than can
/// be sent, costs an operator a line in a stream, or lets a released lease count as lost. No lock depends on them.
/// </summary>
internal sealed class RedisReplicas : BackgroundService, IReplicas
{
    /// <summary>The number of events that may wait to be sent. Above it, the oldest are dropped.</summary>
    private const int MostUnsent = 10_000;

    private const int MostInOneMessage = 500;

    /// <summary>How long events are collected for one message.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    /// <summary>How long a replica that stops waits for its last events to be sent.</summary>
    private static readonly TimeSpan LastEvents = TimeSpan.FromSeconds(2);

    private readonly Channel<LockEvent> _unsent = Channel.CreateBounded<LockEvent>(
        new BoundedChannelOptions(MostUnsent) { SingleReader = true, FullMode = BoundedChannelFullMode.DropOldest });

    private readonly StoreConnection _connection;
    private readonly TimeProvider _time;
    private readonly ILogger<RedisReplicas> _logger;
    private readonly byte[] _self;
    private volatile bool _hasFailed;

    public RedisReplicas(StoreConnection connection, TimeProvider time, ILogger<RedisReplicas> logger)
    {
        (_connection, _time, _logger, _self) = (connection, time, logger, ReplicaId.New(connection.Database));

        // Before any service starts. If a probe opened the connection first, this replica would never subscribe.
        connection.WhenOpened(redis => _ = SubscribeAsync(redis));
    }

    public Action<LockEvent>? OnReceived { get; set; }

    // The client added its channel prefix in the first release. It is kept, so that old and new replicas receive each other's events.
    private RedisChannel Topic => RedisChannel.Literal($"{_connection.ChannelPrefix}{_connection.KeyPrefix}:service:events");

    public void Tell(LockEvent one) => _unsent.Writer.TryWrite(one);

    // The last requests have ended by now. Without the messages of their releases, other replicas could count those leases as lost.
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_unsent.Writer.TryComplete() && !_hasFailed && ExecuteTask is { } sending)
            await sending.WaitAsync(LastEvents, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await base.StopAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await _connection.OpenAsync(stoppingToken);
                await SendAsync(stoppingToken);
                return;
            }
            catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is ObjectDisposedException)
            {
                Note(failure.Message);
                await Task.Delay(PauseAfterFailure, _time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task SubscribeAsync(IConnectionMultiplexer redis)
    {
        try
        {
            // Only a queue keeps the order of messages. Without a connection the flag still returns it, and the client subscribes later.
            var messages = await redis.GetSubscriber().SubscribeAsync(Topic, CommandFlags.FireAndForget);
            messages.OnMessage(one => OnMessage((byte[]?)one.Message));
        }
        catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is ObjectDisposedException)
        {
            Note(failure.Message);
        }
    }

    private async Task SendAsync(CancellationToken stopping)
    {
        var batch = new List<LockEvent>();
        while (await _unsent.Reader.WaitToReadAsync(stopping))
        {
            await Task.Delay(Gathering, _time, stopping);
            while (batch.Count < MostInOneMessage && _unsent.Reader.TryRead(out var one))
                batch.Add(one);
            byte[] message = [.. _self, .. JsonSerializer.SerializeToUtf8Bytes(batch, EventsJson.Default.ListLockEvent)];
            batch.Clear();
            await _connection.AskAsync(redis => redis.GetSubscriber().PublishAsync(Topic, message), stopping);
            _hasFailed = false;
        }
    }

    private void OnMessage(ReadOnlySpan<byte> message)
    {
        // Redis sends messages to the clients of all logical databases. A replica also gets its own messages, and skips them.
        if (message.Length < ReplicaId.Length || message.StartsWith(_self) || (ReplicaId.DatabaseOf(message) is { } database && database != _connection.Database))
            return;
        try
        {
            foreach (var one in JsonSerializer.Deserialize(message[ReplicaId.Length..], EventsJson.Default.ListLockEvent) ?? [])
                OnReceived?.Invoke(one);
        }
        catch (JsonException)
        {
            // From a version with other events, while replicas are being replaced.
        }
    }

    private void Note(string failure)
    {
        if (!_hasFailed)
            _logger.NoticesFailed(failure);
        _hasFailed = true;
    }
}

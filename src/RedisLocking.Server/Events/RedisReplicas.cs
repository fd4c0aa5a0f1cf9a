using System.Text.Json;
using System.Threading.Channels;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Stores;
using StackExchange.Redis;

namespace RedisLocking.Server.Events;

/// <summary>
/// Exchanges events with the other service instances, in batches on one Redis pub/sub channel. A lost or dropped message omits an event from a stream, or
/// causes a released lease to be counted as lost. Locking doesn't depend on these messages.
/// </summary>
internal sealed class RedisReplicas : BackgroundService, IReplicas
{
    /// <summary>The maximum number of queued events. At the limit, the oldest events are dropped.</summary>
    private const int MaxQueuedEvents = 10_000;

    private const int MaxEventsPerMessage = 500;

    /// <summary>How long events are collected for one message.</summary>
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>How long an instance waits during shutdown for its remaining events to be sent.</summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly Channel<LockEvent> _unsent = Channel.CreateBounded<LockEvent>(
        new BoundedChannelOptions(MaxQueuedEvents) { SingleReader = true, FullMode = BoundedChannelFullMode.DropOldest });

    private readonly StoreConnection _connection;
    private readonly TimeProvider _time;
    private readonly ILogger<RedisReplicas> _logger;
    private readonly byte[] _instanceId;
    private volatile bool _hasFailed;

    public RedisReplicas(StoreConnection connection, TimeProvider time, ILogger<RedisReplicas> logger)
    {
        _connection = connection;
        _time = time;
        _logger = logger;
        _instanceId = ReplicaId.Create(connection.Database);

        // Register before any hosted service starts. If a health check opened the connection first, this instance would never subscribe.
        connection.WhenOpened(redis => _ = SubscribeAsync(redis));
    }

    public Action<LockEvent>? OnReceived { get; set; }

    // All instances must use the same channel during a rolling update, so its name, including the connection string's channel prefix, must not change.
    private RedisChannel Topic => RedisChannel.Literal($"{_connection.ChannelPrefix}{_connection.KeyPrefix}:service:events");

    public void Publish(LockEvent lockEvent) => _unsent.Writer.TryWrite(lockEvent);

    // All requests have completed by now, so send the remaining events. Without the release messages, other instances could count those leases as lost.
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        var isFirstStop = _unsent.Writer.TryComplete();
        if (isFirstStop && !_hasFailed && ExecuteTask is { } sending)
            await sending.WaitAsync(FlushTimeout, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await base.StopAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Yield, so that connecting to Redis doesn't delay the startup of the host.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await _connection.OpenAsync(stoppingToken);
                await SendBatchesAsync(stoppingToken);
                return;
            }
            catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is ObjectDisposedException)
            {
                RecordFailure(failure.Message);
                await Task.Delay(RetryDelay, _time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task SubscribeAsync(IConnectionMultiplexer redis)
    {
        try
        {
            // Only a message queue preserves the order. With FireAndForget, the queue is returned even while disconnected, and the client subscribes later.
            var messages = await redis.GetSubscriber().SubscribeAsync(Topic, CommandFlags.FireAndForget);
            messages.OnMessage(received => OnMessage((byte[]?)received.Message));
        }
        catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is ObjectDisposedException)
        {
            RecordFailure(failure.Message);
        }
    }

    /// <summary>Sends batches until the queue is completed. A message is the <see cref="ReplicaId"/> followed by a JSON array of events.</summary>
    private async Task SendBatchesAsync(CancellationToken stoppingToken)
    {
        var batch = new List<LockEvent>();
        while (await _unsent.Reader.WaitToReadAsync(stoppingToken))
        {
            await Task.Delay(BatchDelay, _time, stoppingToken);
            while (batch.Count < MaxEventsPerMessage && _unsent.Reader.TryRead(out var lockEvent))
                batch.Add(lockEvent);
            byte[] message = [.. _instanceId, .. JsonSerializer.SerializeToUtf8Bytes(batch, EventsJson.Default.ListLockEvent)];
            batch.Clear();
            await _connection.ExecuteAsync(redis => redis.GetSubscriber().PublishAsync(Topic, message), stoppingToken);
            _hasFailed = false;
        }
    }

    private void OnMessage(ReadOnlySpan<byte> message)
    {
        // Skip messages that are too short, that this instance sent, or that belong to another logical database, because pub/sub spans all databases.
        if (message.Length < ReplicaId.Length || message.StartsWith(_instanceId))
            return;
        if (ReplicaId.GetDatabase(message) != _connection.Database)
            return;
        try
        {
            var events = JsonSerializer.Deserialize(message[ReplicaId.Length..], EventsJson.Default.ListLockEvent) ?? [];
            foreach (var lockEvent in events)
                OnReceived?.Invoke(lockEvent);
        }
        catch (JsonException)
        {
            // During a rolling update, another version can send events that this one can't parse.
        }
    }

    // Logs only the first failure since a message was last sent.
    private void RecordFailure(string failure)
    {
        if (!_hasFailed)
            _logger.EventExchangeFailed(failure);
        _hasFailed = true;
    }
}

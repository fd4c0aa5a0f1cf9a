using System.Buffers.Binary;
using System.Text;
using RedisLocking.Simulation.Tests.Store;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Simulates the network path between one process and one server, including its faults.</summary>
internal sealed class Connection(Run run, Process process, Server server)
{
    /// <summary>The maximum delay of a late packet.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(8);

    private readonly Dictionary<string, Action<string>> _messageHandlers = [];
    private readonly HashSet<string> _channelsOnServer = [];
    private Action? _heldMessages;
    private TimeSpan _outageUntil;
    private TimeSpan _lastArrivalAtServer;
    private TimeSpan _lastArrivalAtProcess;

    /// <summary>Gets or sets the action that runs in the process when a broken connection is restored.</summary>
    public Action? OnReconnected { get; set; }

    private Scenario Scenario => run.Scenario;

    public bool IsSubscribed(string channel) => !process.HasExited && _channelsOnServer.Contains(channel);

    public void Subscribe(string channel, Action<string> onMessage)
    {
        _messageHandlers[channel] = onMessage;
        SendToServer(() => _channelsOnServer.Add(channel));
    }

    public void Unsubscribe(string channel) => _messageHandlers.Remove(channel);

    public void LoseSubscriptions() => _channelsOnServer.Clear();

    public void Publish(string channel, string message)
    {
        if (!IsSubscribed(channel))
            return;

        // Messages use a separate connection. A late message is most harmful if it crosses the release of the lock that it hands off.
        if (Scenario.Has(Fault.LateMessage) && !Scenario.HaveFaultsStopped && run.Dice.Chance(0.5))
            _heldMessages += Deliver;
        else if (NextTransitTime(keepsOrder: false, ref _lastArrivalAtProcess) is { } transitTime)
            process.Receive(transitTime, Deliver);

        void Deliver()
        {
            run.Trace?.Invoke($"{process.Name} receives '{message}'");
            process.Messages.Add((message, run.Now));
            _messageHandlers.GetValueOrDefault(channel)?.Invoke(message);
        }
    }

    public void BeginOutage(TimeSpan duration)
    {
        run.Trace?.Invoke($"{process.Name} cannot reach {server.Name} for {duration.TotalMilliseconds:0} ms");
        _outageUntil = run.Now + duration;
    }

    public void Reconnect() => process.Schedule(server.RemainingDowntime + run.Dice.UpTo(Scenario.Latency), () => OnReconnected?.Invoke());

    /// <summary>Sends a call. The returned task might never complete if the call or its reply is lost.</summary>
    public Task<RedisResult> SendAsync(Call call)
    {
        var completion = new TaskCompletionSource<RedisResult>();
        var sentAt = run.Now;
        if (process.HasExited)
            return completion.Task;
        run.Trace?.Invoke($"{process.Name} sends {call}");
        if (Scenario.ShouldInject(Fault.NotSent))
        {
            Fail(CreateConnectionException(ConnectionFailureType.UnableToResolvePhysicalConnection, "it was not sent"));
            return completion.Task;
        }

        SendToServer(RunCall);
        if (call.MayRepeat && Scenario.ShouldInject(Fault.Duplicate))
            run.Timeline.Schedule(NextLateTransitTime(), () => RunWhenServerIsUp(RunCall));
        if (Scenario.ShouldInject(Fault.BrokenConnection))
            process.Schedule(Scenario.Latency + run.Dice.UpTo(Scenario.Latency), BreakConnection);
        InjectProcessFaults(call);
        if (call.Script?.Operation == "release")
            DeliverHeldMessages();
        return completion.Task;

        void RunCall()
        {
            var reply = server.Run(call, process.IsOlderVersion);
            var ranAt = run.Now;
            run.Trace?.Invoke($"    {server.Name} runs {call}: {Describe(reply)}");
            run.History.OnCall(server, call);
            var mayGrantLock = call.Script?.Operation is "acquire" or "ask";
            if (Scenario.LosesPermits && mayGrantLock && Scenario.ShouldInject(Fault.Failover))
                server.FailOverAfter(run.Dice.UpTo(8 * Scenario.Latency));
            if (NextTransitTime(Scenario.KeepsOrder, ref _lastArrivalAtProcess) is { } transitTime)
                process.Receive(transitTime, () => DeliverReply(reply, ranAt));
        }

        void DeliverReply(object? reply, TimeSpan ranAt)
        {
            if (reply is ErrorReply errorReply)
            {
                Fail(new RedisServerException(default, CommandFlags.None, errorReply.Text));
            }
            else if (!completion.Task.IsCompleted)
            {
                run.Trace?.Invoke($"{process.Name} receives the reply of {server.Name} to {call}");
                process.CompletedCalls.Add(new CompletedCall(call, sentAt, ranAt, run.Now));
                completion.SetResult(Client.ToResult(reply));
            }
        }

        // When the client is closed, it fails its calls with socket exceptions.
        void BreakConnection()
        {
            const string Reason = "the connection broke";
            if (!completion.Task.IsCompleted)
                Reconnect();
            Fail(run.Dice.Chance(0.2) ? new IOException(Reason) : CreateConnectionException(ConnectionFailureType.SocketFailure, Reason));
        }

        void Fail(Exception error)
        {
            if (completion.Task.IsCompleted)
                return;
            run.Trace?.Invoke($"{process.Name} fails {call}: {error.Message}");
            completion.SetException(error);
        }
    }

    private static RedisConnectionException CreateConnectionException(ConnectionFailureType type, string reason) => new(type, CommandFlags.None, reason);

    private static string Describe(object? reply) => reply switch
    {
        object?[] replies => string.Join(' ', replies.Select(Describe)),
        string bytes when bytes.Any(letter => letter is < ' ' or > '~') =>
            string.Join(' ', Encoding.Latin1.GetBytes(bytes).Chunk(sizeof(long)).Select(ToNumber)),
        _ => $"{reply}",
    };

    // A binary reply consists of 8-byte numbers, optionally followed by a 2-byte count.
    private static long ToNumber(byte[] bytes) =>
        bytes.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(bytes) : BinaryPrimitives.ReadUInt16BigEndian(bytes);

    private void InjectProcessFaults(Call callInFlight)
    {
        if (Scenario.ShouldInject(Fault.Pause) && run.Dice.Chance(0.2))
            process.Schedule(TimeSpan.Zero, () => process.Pause(NextLateTransitTime()));

        // Close the provider during a request for fencing tokens, because a lock entry often has no lease at that time.
        if (callInFlight.Script?.Operation == "extend" && process.Name == 'A' && Scenario.ShouldInject(Fault.Close))
            process.Schedule(run.Dice.UpTo(Scenario.Latency), () => _ = process.CloseAsync());
    }

    private void DeliverHeldMessages()
    {
        if (_heldMessages is not { } deliver)
            return;

        _heldMessages = null;
        process.Schedule(TimeSpan.Zero, deliver);
    }

    private void SendToServer(Action onArrival)
    {
        if (NextTransitTime(Scenario.KeepsOrder, ref _lastArrivalAtServer) is { } transitTime)
            run.Timeline.Schedule(transitTime, () => RunWhenServerIsUp(onArrival));
    }

    private void RunWhenServerIsUp(Action action)
    {
        if (server.RemainingDowntime > TimeSpan.Zero)
            run.Timeline.Schedule(server.RemainingDowntime, () => RunWhenServerIsUp(action));
        else
            action();
    }

    /// <summary>Returns the transit time of a packet, or null if the packet is lost.</summary>
    /// <param name="keepsOrder">Whether the packet arrives after the previous packets in its direction, unless it's late.</param>
    /// <param name="lastArrival">The arrival time of the last ordered packet in that direction, which this method updates.</param>
    private TimeSpan? NextTransitTime(bool keepsOrder, ref TimeSpan lastArrival)
    {
        var isInOutage = run.Now < _outageUntil && !Scenario.HaveFaultsStopped;
        if (isInOutage || Scenario.ShouldInject(Fault.Lost))
            return null;
        if (Scenario.ShouldInject(Fault.Late))
            return NextLateTransitTime();
        var transitTime = run.Dice.UpTo(Scenario.Latency);
        if (!keepsOrder)
            return transitTime;
        var arrival = run.Now + transitTime;
        if (arrival > lastArrival)
            lastArrival = arrival;
        return lastArrival - run.Now;
    }

    private TimeSpan NextLateTransitTime() => run.Dice.NextLogUniform(Scenario.Latency, MaxDelay);
}

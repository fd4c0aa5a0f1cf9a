namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Tracks the store calls of one async flow, so that a service can limit how much Redis memory they use. A call that timed out or was canceled
/// can still be in flight, and Redis still needs memory for the call and its reply.
/// </summary>
internal sealed class CallMeter
{
    private static readonly AsyncLocal<CallMeter?> CurrentMeter = new();

    private readonly Lock _gate = new();
    private readonly List<Task> _pendingReplies = [];

    /// <summary>Gets the meter of the current async flow, or null if the flow hasn't called <see cref="Begin"/>.</summary>
    public static CallMeter? Current => CurrentMeter.Value;

    /// <summary>
    /// Gets a delegate that runs before each call that can add data to the store, and throws to reject the call. It can return a memory
    /// reservation, which is disposed when Redis has replied. If the delegate is null, all calls are admitted.
    /// </summary>
    public Func<MemoryGrowth, CancellationToken, Task<IDisposable?>>? Admit { get; init; }

    /// <summary>Gets the maximum number of value bytes that a transaction can read and compare, or 0 for no limit.</summary>
    public int MaxReadBytes { get; init; }

    /// <summary>
    /// Gets or sets a value indicating whether the calls or their replies can be large. If true, a client doesn't resend a call while a
    /// previous attempt is still in flight.
    /// </summary>
    public bool HasLargeCalls { get; set; }

    /// <summary>Meters the calls of this flow, until the calling async method returns.</summary>
    public void Begin() => CurrentMeter.Value = this;

    /// <summary>Tracks the pending reply each time a call is sent or resent.</summary>
    public void OnSent(Task reply)
    {
        lock (_gate)
        {
            _pendingReplies.RemoveAll(static pending => pending.IsCompleted);
            _pendingReplies.Add(reply);
        }
    }

    /// <summary>
    /// Disposes <paramref name="memory"/> when Redis has replied to everything that was sent so far, or the client has abandoned the
    /// connection.
    /// </summary>
    public async Task ReleaseAfterRepliesAsync(IDisposable memory)
    {
        Task[] replies;
        lock (_gate)
            replies = [.. _pendingReplies];
        foreach (var reply in replies)
            await reply.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        memory.Dispose();
    }
}

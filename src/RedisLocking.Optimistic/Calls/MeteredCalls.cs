namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// The calls that one flow makes to the store, for a server that limits what they cost Redis. A call that has timed out or was
/// cancelled is still on its way, and Redis will need memory for it and its answer.
/// </summary>
internal sealed class MeteredCalls
{
    private static readonly AsyncLocal<MeteredCalls?> OfFlow = new();

    private readonly Lock _gate = new();
    private readonly List<Task> _unanswered = [];

    /// <summary>Null unless the flow has called <see cref="Begin"/>.</summary>
    public static MeteredCalls? Current => OfFlow.Value;

    /// <summary>
    /// Runs before each call that may add to the store, and throws to refuse it. Its result is disposed when Redis has answered.
    /// Null admits all calls.
    /// </summary>
    public Func<Growth, CancellationToken, Task<IDisposable?>>? Admit { get; init; }

    /// <summary>How many bytes of values a transaction may read and compare. 0 sets no limit.</summary>
    public int MaxReadBytes { get; init; }

    /// <summary>Whether the calls or their answers may be large. Then Redis gets one copy of a call at a time.</summary>
    public bool AreLarge { get; set; }

    /// <summary>Meters the calls of this flow, until the calling async method returns.</summary>
    public void Begin() => OfFlow.Value = this;

    /// <summary>Adds the answer to a copy of a call.</summary>
    public void OnSent(Task answer)
    {
        lock (_gate)
        {
            _unanswered.RemoveAll(static earlier => earlier.IsCompleted);
            _unanswered.Add(answer);
        }
    }

    /// <summary>Disposes <paramref name="memory"/> when Redis has answered all that was sent so far, or the client has given up the connection.</summary>
    public async Task ReleaseWhenAnsweredAsync(IDisposable memory)
    {
        Task[] answers;
        lock (_gate)
            answers = [.. _unanswered];
        foreach (var answer in answers)
            await answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        memory.Dispose();
    }
}

using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

/// <summary>Observes an election and records its changes.</summary>
internal sealed class RecordingObserver : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly List<LeadershipChange> _changes = [];
    private readonly Task _observing;

    public RecordingObserver(IElection election) => _observing = Task.Run(() => ObserveAsync(election));

    public IReadOnlyList<LeadershipChange> Changes
    {
        get
        {
            lock (_changes)
                return [.. _changes];
        }
    }

    public LeaderInfo? LastLeader => Changes is [.., var last] ? last.Leader : null;

    /// <summary>Gets the fencing token of each new leader.</summary>
    public IReadOnlyList<FencingToken> LeaderTokens =>
        [.. Changes.Where(change => change.IsOtherLeader).Select(change => change.Leader?.FencingToken).OfType<FencingToken>()];

    /// <summary>Gets the values in the order in which they were received, with "-" for no leader.</summary>
    public string Values => string.Join(' ', Changes.Select(change => change.Leader?.Value ?? "-"));

    /// <summary>Gets a task that completes when the observation stops. It's faulted if the observation fails.</summary>
    public Task Completion => _observing;

    /// <summary>Waits until the latest change has the specified value. If the observation fails, throws its exception.</summary>
    /// <param name="value">The expected value, or null for no leader.</param>
    public async Task WaitUntilObservedAsync(string? value)
    {
        await Eventually.BecomesTrueAsync(
            () => _observing.IsFaulted || IsObserved(),
            $"the observer received '{value ?? "no leader"}' as its latest change");
        if (_observing.IsFaulted)
            await _observing;

        bool IsObserved() => Changes is [.., var latest] && latest.Leader?.Value == value;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => _observing.WithTestTimeout());
        _stop.Dispose();
    }

    private async Task ObserveAsync(IElection election)
    {
        await foreach (var change in election.ObserveAsync(_stop.Token))
        {
            lock (_changes)
                _changes.Add(change);
        }
    }
}

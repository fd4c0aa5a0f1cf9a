using RedisLocking.Jobs;

namespace RedisLocking.ContractTests.Jobs;

/// <summary>Predicts the behavior of a job from its complete history, whereas a provider stores only the latest occurrence.</summary>
internal sealed class JobModel(int maxAttempts)
{
    private readonly List<DateTimeOffset> _started = [];
    private readonly List<DateTimeOffset> _countedAttempts = [];
    private readonly List<DateTimeOffset> _completed = [];
    private readonly HashSet<(DateTimeOffset Occurrence, int Attempts)> _acceptedRetries = [];

    public JobState State
    {
        get
        {
            if (_started is not [.., var latest])
                return JobState.NotStarted;
            if (_completed.Contains(latest))
                return JobState.Succeeded;
            return HasAttemptLeft(latest) ? JobState.Retrying : JobState.Abandoned;
        }
    }

    public bool IsRetryRequested => _started is [.., var latest] && HasPendingRetry(latest);

    public int CountAttempts(DateTimeOffset occurrence) => _countedAttempts.Count(attempt => attempt == occurrence);

    /// <summary>Returns the reason why the occurrence must not run, or null if it must.</summary>
    public JobOutcome? FindRejection(DateTimeOffset occurrence)
    {
        if (_completed.LastOrDefault() == occurrence)
            return JobOutcome.AlreadyCompleted;
        if (_started.Exists(other => other > occurrence))
            return JobOutcome.Superseded;
        return HasAttemptLeft(occurrence) ? null : JobOutcome.GivenUp;
    }

    public void RecordRun(DateTimeOffset occurrence, TaskStatus result)
    {
        _started.Add(occurrence);
        if (result != TaskStatus.Canceled)
            _countedAttempts.Add(occurrence);
        if (result == TaskStatus.RanToCompletion)
            _completed.Add(occurrence);
    }

    public JobRetryOutcome Retry(DateTimeOffset occurrence, int attempts)
    {
        var outcome = FindRejection(occurrence) switch
        {
            JobOutcome.AlreadyCompleted => JobRetryOutcome.AlreadyCompleted,
            JobOutcome.Superseded => JobRetryOutcome.Superseded,
            _ when !_started.Contains(occurrence) => JobRetryOutcome.NotStarted,
            _ when attempts != CountAttempts(occurrence) => JobRetryOutcome.AttemptsChanged,
            _ => JobRetryOutcome.Accepted,
        };
        if (outcome == JobRetryOutcome.Accepted)
            _acceptedRetries.Add((occurrence, attempts));
        return outcome;
    }

    private bool HasPendingRetry(DateTimeOffset occurrence) => _acceptedRetries.Contains((occurrence, CountAttempts(occurrence)));

    private bool HasAttemptLeft(DateTimeOffset occurrence) => CountAttempts(occurrence) < maxAttempts || HasPendingRetry(occurrence);
}

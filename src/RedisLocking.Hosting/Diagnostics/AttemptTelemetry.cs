using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.Extensions.Logging;
using RedisLocking.Jobs;

namespace RedisLocking.Diagnostics;

/// <summary>
/// Provides the root span and the log scope of one attempt of a cron job, and records its duration when disposed. Create it in the async method that
/// runs the attempt, because it replaces <see cref="Activity.Current"/>.
/// </summary>
internal sealed class AttemptTelemetry : IDisposable
{
    private const string Succeeded = "succeeded";
    private const string Failed = "failed";
    private const string Canceled = "cancelled"; // The spelling matches the lock metrics.
    private const string Lost = "lost";

    private static readonly ActivitySource Source = new("RedisLocking");

    private static readonly Func<ILogger, LockName, DateTimeOffset, int, IDisposable?> BeginScope =
        LoggerMessage.DefineScope<LockName, DateTimeOffset, int>("Job '{Job}' for {Occurrence:u}, attempt {Attempt}");

    private readonly LockName _job;
    private readonly JobRun _run;
    private readonly JobMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _startedAt;
    private IDisposable? _scope;
    private Activity? _activity;
    private Exception? _failure;
    private string _outcome = Canceled;

    public AttemptTelemetry(LockName job, JobRun run, JobMetrics metrics, TimeProvider time, ILogger logger)
    {
        _job = job;
        _run = run;
        _metrics = metrics;
        _time = time;
        _logger = logger;
        _startedAt = time.GetTimestamp();
        CallListeners(StartActivity);
        CallListeners(() => _scope = BeginScope(logger, job, run.Occurrence, run.Attempt));
    }

    public void SetSucceeded() => _outcome = Succeeded;

    public void SetFailed(Exception failure)
    {
        _outcome = Failed;
        _failure = failure;
    }

    public void Dispose()
    {
        // Without the lease, the completion can't be recorded, even if the work has returned.
        var outcome = _run.Lease.Lost.IsCancellationRequested ? Lost : _outcome;
        _activity?.SetTag(JobMetrics.OutcomeTag, outcome);
        if (outcome is Failed or Lost)
        {
            var errorType = _failure?.GetType() ?? typeof(LockLostException);
            _activity?.SetTag("error.type", errorType.FullName);
            _activity?.SetStatus(ActivityStatusCode.Error, _failure?.Message);
        }

        CallListeners(() => _metrics.RecordAttempt(_job, outcome, _time.GetElapsedTime(_startedAt)));
        CallListeners(() => _scope?.Dispose());
        CallListeners(() => _activity?.Dispose());
    }

    private void StartActivity()
    {
        if (!Source.HasListeners())
            return;

        // If the host was started inside a span, all attempts would otherwise share that span's trace.
        Activity.Current = null;
        List<KeyValuePair<string, object?>> tags =
        [
            new(JobMetrics.NameTag, _job.Value),
            new("redislocking.job.occurrence", _run.Occurrence.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture)),
            new("redislocking.job.attempt", _run.Attempt),
        ];
        if (_run.IsRequested)
            tags.Add(new("redislocking.job.requested", true));
        _activity = Source.StartActivity("job.run", ActivityKind.Internal, parentContext: default, tags);
    }

    [SuppressMessage("Design", "CA1031", Justification = "An exception from the application's listeners must not cause completed work to run again.")]
    private void CallListeners(Action call)
    {
        try
        {
            call();
        }
        catch (Exception failure)
        {
            _logger.JobTelemetryFailed(failure, _job);
        }
    }
}

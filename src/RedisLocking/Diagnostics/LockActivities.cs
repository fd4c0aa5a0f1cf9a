using System.Diagnostics;
using RedisLocking.Core.Threads;

namespace RedisLocking.Diagnostics;

/// <summary>Creates the spans of the <c>RedisLocking</c> activity source: one for each acquisition, including its wait, and one for each release.</summary>
internal static class LockActivities
{
    public const string SourceName = "RedisLocking";

    private static readonly ActivitySource Source = new(SourceName);

    public static bool HasListeners => Source.HasListeners();

    public static Scope StartAcquire(LockName name, string kind) => Start("lock.acquire", name, kind);

    public static Scope StartRelease(LockName name, string kind) => Start("lock.release", name, kind);

    public static void SetAcquired(this Activity? activity, string leaseId, FencingToken token)
    {
        activity?.SetTag(LockTags.Result, LockResults.Granted);
        activity?.SetTag(LockTags.LeaseId, leaseId);
        activity?.SetTag(LockTags.FencingToken, token.Value);
    }

    public static void SetResult(this Activity? activity, string result) => activity?.SetTag(LockTags.Result, result);

    public static void SetFailed(this Activity? activity, string result, Exception failure)
    {
        activity?.SetTag(LockTags.Result, result);
        activity?.SetTag(LockTags.ErrorType, failure.GetType().FullName);
        activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
    }

    // Starting and stopping a span calls the application's listeners, which might block or throw. A time-critical thread therefore creates no spans.
    private static Scope Start(string operation, LockName name, string kind)
    {
        if (!Source.HasListeners() || TimeCritical.IsActive || kind == LockKinds.Unmeasured)
            return default;

        try
        {
            var activity = Source.StartActivity(operation, ActivityKind.Client);
            activity?.SetTag(LockTags.DbSystem, "redis");
            activity?.SetTag(LockTags.Name, name.ToString());
            activity?.SetTag(LockTags.Kind, kind);
            return new Scope(activity);
        }
        catch (Exception error)
        {
            ApplicationErrors.Report(error);
            return default;
        }
    }

    /// <summary>
    /// Stops a span when disposed. Listener exceptions are caught, because an acquired lease would otherwise be renewed without a holder.
    /// </summary>
    internal readonly record struct Scope(Activity? Activity) : IDisposable
    {
        public void Dispose()
        {
            try
            {
                Activity?.Dispose();
            }
            catch (Exception error)
            {
                ApplicationErrors.Report(error);
            }
        }
    }
}

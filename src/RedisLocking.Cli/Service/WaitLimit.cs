using System.Net;

namespace RedisLocking.Cli.Service;

/// <summary>Tracks the maximum wait that the service allows for one request, based on its error responses.</summary>
internal sealed class WaitLimit
{
    /// <summary>Gets the maximum wait. The initial value is the default of <c>Service:MaxWait</c>.</summary>
    public TimeSpan MaxWait { get; private set; } = TimeSpan.FromSeconds(60);

    /// <summary>Lowers the limit if the response rejects the given wait. Returns whether the limit was lowered.</summary>
    public bool TryLower(TimeSpan wait, HttpStatusCode status, ProblemBody? problem)
    {
        if (wait == TimeSpan.Zero || status != HttpStatusCode.BadRequest || problem is null)
            return false;

        if (problem.MaxWait is { } seconds && seconds >= 0 && seconds < wait.TotalSeconds)
        {
            MaxWait = TimeSpan.FromMilliseconds(Math.Floor(seconds * TimeSpan.MillisecondsPerSecond));
            return true;
        }

        // Older services report the limit only in the message. Without a usable limit, try half of the rejected wait.
        var isWaitRejected = problem.MaxWait is not null || problem.Text.StartsWith("wait ", StringComparison.Ordinal);
        if (!isWaitRejected)
            return false;

        MaxWait = TimeSpan.FromSeconds(Math.Floor(wait.TotalSeconds / 2));
        return true;
    }
}

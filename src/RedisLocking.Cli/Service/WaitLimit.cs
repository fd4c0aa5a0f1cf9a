using System.Net;

namespace RedisLocking.Cli.Service;

/// <summary>The longest wait of one request. It is learned from the service's refusals.</summary>
internal sealed class WaitLimit
{
    /// <summary>At first the default of <c>Service:MaxWait</c>.</summary>
    public TimeSpan Longest { get; private set; } = TimeSpan.FromSeconds(60);

    /// <summary>Lowers the limit if the answer refuses this wait, and returns whether it does.</summary>
    public bool TryLearn(TimeSpan wait, HttpStatusCode status, ProblemBody? problem)
    {
        if (wait == TimeSpan.Zero || status != HttpStatusCode.BadRequest || problem is null)
            return false;

        if (problem.MaxWait is >= 0 and var seconds && seconds < wait.TotalSeconds)
            Longest = TimeSpan.FromMilliseconds(Math.Floor(seconds * 1000));
        else if (problem.MaxWait is not null || problem.Text.StartsWith("wait ", StringComparison.Ordinal))
            Longest = TimeSpan.FromSeconds(Math.Floor(wait.TotalSeconds / 2)); // Older services have their limit only in a sentence.
        else
            return false;
        return true;
    }
}

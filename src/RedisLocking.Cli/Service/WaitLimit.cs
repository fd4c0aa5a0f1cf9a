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
        if (status != HttpStatusCode.BadRequest || problem?.MaxWait is not { } seconds)
            return false;
        if (seconds < 0 || seconds >= wait.TotalSeconds)
            return false;

        MaxWait = TimeSpan.FromMilliseconds(Math.Floor(seconds * TimeSpan.MillisecondsPerSecond));
        return true;
    }
}

using System.Globalization;
using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>The rules for the time that names an occurrence.</summary>
internal static class Occurrences
{
    /// <summary>
    /// How far an occurrence may be ahead of the store's clock. Without a limit, one server with a wrong date would make all others
    /// skip the job until that date.
    /// </summary>
    public static readonly TimeSpan MostAhead = TimeSpan.FromMinutes(10);

    /// <summary>A fraction of a second shows that the caller has read its clock. Each server would then have an occurrence of its own.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is before 1970, or has a fraction of a second.</exception>
    public static void ThrowIfInvalid(DateTimeOffset occurrence, LockName job)
    {
        if (occurrence < DateTimeOffset.UnixEpoch || occurrence.UtcTicks % TimeSpan.TicksPerSecond != 0)
        {
            throw new ArgumentOutOfRangeException(nameof(occurrence), string.Create(
                CultureInfo.InvariantCulture,
                $"The occurrence of job '{job}' is {occurrence:O}. It must be the time at which the work was due, in whole seconds and not before 1970. The current time would differ on each server."));
        }
    }

    /// <summary>
    /// The Unix time 0 is what a missing number becomes, and the call would do nothing without an error. It stays allowed for a job that
    /// runs once ever, or numbers its runs in seconds or days from there.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is 0, and the job has had an occurrence of this century.</exception>
    public static void ThrowIfUnset(DateTimeOffset occurrence, LockName job, JobStatus status)
    {
        if (occurrence == DateTimeOffset.UnixEpoch && status.LastStarted?.Year >= 2000)
        {
            throw new ArgumentOutOfRangeException(
                nameof(occurrence), $"The occurrence of job '{job}' is the Unix time 0, so the scheduler gave none. Pass the time at which the work was due.");
        }
    }

    public static ArgumentOutOfRangeException Settled(DateTimeOffset occurrence, LockName job) => new(nameof(occurrence), string.Create(
        CultureInfo.InvariantCulture,
        $"Job '{job}' cannot be completed for {occurrence:u}, because another lease has completed that occurrence, or a later one has started. "
        + $"The lease still holds the lock. Complete the occurrence that it has begun."));

    public static ArgumentOutOfRangeException TooFarAhead(DateTimeOffset occurrence, LockName job, DateTimeOffset now) => new(nameof(occurrence), string.Create(
        CultureInfo.InvariantCulture,
        $"The occurrence of job '{job}' is {occurrence:u}, but the store's clock says {now:u}. It may be at most {MostAhead.TotalMinutes} minutes ahead, because all earlier occurrences would be skipped. Check the clocks and the time zone."));
}

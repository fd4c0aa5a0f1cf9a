using System.Globalization;
using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Validates an occurrence, which is one scheduled run of a job, identified by the time at which it's due.</summary>
internal static class Occurrences
{
    /// <summary>
    /// The maximum time by which an occurrence can be ahead of the store's clock. Without a limit, one instance with an incorrect date
    /// would make all other instances skip the job until that date.
    /// </summary>
    public static readonly TimeSpan MaxAhead = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Throws if the time is invalid. A fraction of a second indicates that the caller used the current time, which would give each
    /// instance a different occurrence.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is before 1970, or has a fraction of a second.</exception>
    public static void ThrowIfInvalid(DateTimeOffset occurrence, LockName job)
    {
        if (occurrence < DateTimeOffset.UnixEpoch || occurrence.UtcTicks % TimeSpan.TicksPerSecond != 0)
        {
            throw new ArgumentOutOfRangeException(nameof(occurrence), string.Create(
                CultureInfo.InvariantCulture,
                $"The occurrence of job '{job}' is {occurrence:O}. It must be the time at which the work was due, in whole seconds and not before 1970. "
                + $"Do not pass the current time, because it differs between application instances."));
        }
    }

    /// <summary>
    /// Throws if the caller appears to have omitted the occurrence. An omitted timestamp defaults to Unix time 0, so the call would be treated as an
    /// outdated run and silently do nothing. Unix time 0 is still valid for a job that runs only once, or that numbers its runs in seconds or days from
    /// the epoch.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The occurrence is Unix time 0, and the last one that started is in the year 2000 or later.</exception>
    public static void ThrowIfUnset(DateTimeOffset occurrence, LockName job, JobStatus status)
    {
        var usesRealDates = status.LastStarted?.Year >= 2000;
        if (occurrence == DateTimeOffset.UnixEpoch && usesRealDates)
        {
            throw new ArgumentOutOfRangeException(
                nameof(occurrence),
                $"The occurrence of job '{job}' is the Unix time 0, which indicates that the scheduler did not specify one. "
                + "Pass the time at which the work was due.");
        }
    }

    public static ArgumentOutOfRangeException CreateAlreadySettledException(DateTimeOffset occurrence, LockName job)
    {
        var message = string.Create(
            CultureInfo.InvariantCulture,
            $"Job '{job}' cannot be completed for {occurrence:u}, because another lease has completed that occurrence, or a later one has started. "
            + $"The lease still holds the lock. Complete the occurrence that it started.");
        return new ArgumentOutOfRangeException(nameof(occurrence), message);
    }

    public static ArgumentOutOfRangeException CreateTooFarAheadException(DateTimeOffset occurrence, LockName job, DateTimeOffset now)
    {
        var message = string.Create(
            CultureInfo.InvariantCulture,
            $"The occurrence of job '{job}' is {occurrence:u}, but the store's time is {now:u}. "
            + $"It may be at most {MaxAhead.TotalMinutes} minutes ahead, because all earlier occurrences would be skipped. "
            + $"Check the clocks and the time zone.");
        return new ArgumentOutOfRangeException(nameof(occurrence), message);
    }
}

using System.Reflection;
using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Compares, formats and parses job schedulers.</summary>
internal static class JobSchedulers
{
    /// <summary>
    /// The scheduler for a caller that doesn't specify one. Like a generic host, it uses the name of the entry assembly as the application
    /// name.
    /// </summary>
    public static readonly JobScheduler ProcessDefault = new(Sanitize(Assembly.GetEntryAssembly()?.GetName().Name) ?? "unnamed");

    /// <summary>
    /// Converts a string to a valid value for a scheduler property, or returns null if it's blank. An invalid string is sanitized instead of
    /// rejected, because it's a default, such as the assembly name, that the user didn't configure for the job.
    /// </summary>
    public static string? Sanitize(string? text)
    {
        // A rune can take two UTF-16 code units, so only half as many runes are certain to fit.
        var runes = (text ?? "").EnumerateRunes().Take(JobScheduler.MaxLength / 2);
        var printable = string.Concat(runes.Where(static rune => !System.Text.Rune.IsControl(rune)));
        return string.IsNullOrWhiteSpace(printable) ? null : printable.Trim();
    }

    /// <summary>Determines whether two schedulers belong to the same application. Environments are compared only if both have one.</summary>
    public static bool IsSameApplication(this JobScheduler scheduler, JobScheduler other)
    {
        if (scheduler.Application != other.Application)
            return false;
        if (scheduler.Environment is null || other.Environment is null)
            return true;
        return scheduler.Environment.Equals(other.Environment, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Formats the application and its environment for a message.</summary>
    public static string GetDisplayName(JobScheduler scheduler) =>
        scheduler.Environment is null ? $"'{scheduler.Application}'" : $"'{scheduler.Application}' ({scheduler.Environment})";

    /// <summary>Formats a scheduler for the job record, with one line for each property.</summary>
    public static string Format(JobScheduler? scheduler) => scheduler is null ? "" : $"{scheduler.Application}\n{scheduler.Environment}\n{scheduler.Schedule}";

    /// <summary>
    /// Parses a stored scheduler (<c>application\nenvironment\nschedule</c>), or returns null if there is none. Additional lines are ignored,
    /// so a later version can add some.
    /// </summary>
    public static JobScheduler? Parse(string? text)
    {
        if (text?.Split('\n') is not [{ Length: > 0 } application, var environment, var schedule, ..])
            return null;
        return new JobScheduler(application) { Environment = NullIfEmpty(environment), Schedule = NullIfEmpty(schedule) };
    }

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;
}

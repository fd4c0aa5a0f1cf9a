using System.Reflection;
using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Compares, names and stores the schedulers of jobs.</summary>
internal static class JobSchedulers
{
    /// <summary>The scheduler of a caller that names none. A host names its application after the entry assembly too.</summary>
    public static readonly JobScheduler OfProcess = new(Label(Assembly.GetEntryAssembly()?.GetName().Name) ?? "unnamed");

    /// <summary>Makes a valid text of one that the user did not choose for a job, and so must not be refused. Null if it is blank.</summary>
    public static string? Label(string? text)
    {
        var printable = string.Concat((text ?? "").EnumerateRunes().Take(JobScheduler.MaxLength / 2).Where(static rune => !System.Text.Rune.IsControl(rune)));
        return string.IsNullOrWhiteSpace(printable) ? null : printable.Trim();
    }

    public static bool IsSameApplication(this JobScheduler one, JobScheduler other) =>
        one.Application == other.Application
        && (one.Environment is null || other.Environment is null || one.Environment.Equals(other.Environment, StringComparison.OrdinalIgnoreCase));

    /// <summary>The application and its environment, for a message.</summary>
    public static string NameOf(JobScheduler scheduler) =>
        scheduler.Environment is null ? $"'{scheduler.Application}'" : $"'{scheduler.Application}' ({scheduler.Environment})";

    /// <summary>One line for each text, as the record keeps them.</summary>
    public static string Format(JobScheduler? scheduler) => scheduler is null ? "" : $"{scheduler.Application}\n{scheduler.Environment}\n{scheduler.Schedule}";

    /// <summary>Returns null if the text names no scheduler. A later version may add lines.</summary>
    public static JobScheduler? Parse(string? text) => text?.Split('\n') is [var first, var environment, var schedule, ..] && Line(first) is { } application
        ? new JobScheduler(application) { Environment = Line(environment), Schedule = Line(schedule) }
        : null;

    private static string? Line(string text) => text.Length == 0 ? null : text;
}

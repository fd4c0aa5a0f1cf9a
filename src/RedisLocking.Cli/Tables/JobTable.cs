using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Core.Locks.Jobs;
using Spectre.Console;

namespace RedisLocking.Cli.Tables;

/// <summary>Writes jobs as a table on a terminal, or as tab-separated lines.</summary>
internal static class JobTable
{
    private static readonly string[] Titles = ["job", "state", "schedule", "occurrence", "attempts", "last success", "held by"];

    public static void Write(IReadOnlyList<JobView> jobs)
    {
        if (jobs.Count == 0)
        {
            AnsiConsole.WriteLine("no jobs are recorded");
            return;
        }

        AnsiConsole.Write(TextTable.Create(Titles, [.. jobs.Select(GetTerminalCells)], unwrappedColumns: 2));

        // The table has no room for another column on a narrow terminal.
        foreach (var job in jobs)
        {
            if (job.LastRequestedRun is { } run)
                AnsiConsole.WriteLine($"{new LockName(job.Name)}: {Describe(run)}");
        }
    }

    public static void WriteLines(IReadOnlyList<JobView> jobs, TextWriter output)
    {
        foreach (var job in jobs)
            output.WriteLine(string.Join('\t', GetCells(job)));
    }

    /// <summary>Returns a line for each overdue job.</summary>
    public static IEnumerable<string> Summarize(IReadOnlyList<JobView> jobs) =>
        jobs.Where(job => job.Overdue is true).Select(job => $"job '{new LockName(job.Name)}' is overdue: {GetOverdueReason(job)}.");

    public static string FormatTime(DateTimeOffset? time) => time?.ToString("u", CultureInfo.InvariantCulture) ?? "";

    private static string Describe(RequestedRunView run)
    {
        var started = run.StartedAt is null ? "" : $", started {FormatTime(run.StartedAt)}";
        var finished = run.FinishedAt is null ? "" : $", finished {FormatTime(run.FinishedAt)}";
        return $"extra run {run.State} (requested {FormatTime(run.RequestedAt)}{started}{finished})";
    }

    private static string GetOverdueReason(JobView job) =>
        job.State == JobStates.Retrying ? "its next attempt is not recorded" : "the start of an occurrence is not recorded";

    private static string[] GetTerminalCells(JobView job) => GetCells(job with
    {
        State = job.Overdue is true ? $"{job.State}, overdue" : job.State,
        Schedule = job is { Schedule: not null, Overdue: null } ? $"{job.Schedule}, not checked" : job.Schedule,
    });

    private static string[] GetCells(JobView job) =>
    [
        new LockName(job.Name).ToString(),
        job.State,
        TerminalText.Escape(job.Schedule ?? ""),
        FormatTime(job.LastStarted),
        job.Attempts.ToString(CultureInfo.InvariantCulture),
        FormatTime(job.LastSuccess),
        job.Holder is null ? "" : LockRow.FormatHolder(job.Holder),
    ];
}

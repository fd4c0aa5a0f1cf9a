using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Tables;
using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock jobs [prefix]</c>, which lists the jobs and their states.</summary>
internal sealed class JobsCommand
{
    private readonly Argument<string> _prefix = PrefixArgument.Create("job");

    public Command Create(CommandHost host)
    {
        var command = new Command("jobs", "Lists the scheduled jobs and their states, with failed and overdue jobs first") { _prefix };
        host.SetAction(command, (parsed, backend, report) => ListAsync(parsed.GetValue(_prefix) ?? "", backend.Jobs, report));
        return command.WithExamples("redislock jobs", "redislock jobs nightly- --json");
    }

    private static async Task<int> ListAsync(string prefix, IJobBackend backend, Report report)
    {
        var jobs = await ReadAllAsync(prefix, backend).ConfigureAwait(false);
        if (report.IsInteractive)
            JobTable.Write(jobs);
        else if (report.IsJson)
            report.WriteJson(jobs, CommandJson.Default.IReadOnlyListJobView);
        else
            JobTable.WriteLines(jobs, report.Output);

        // Programs depend on the columns of piped output, so the summary goes to standard error.
        foreach (var note in JobTable.Summarize(jobs))
            report.WriteNote(note);
        return ExitCodes.Success;
    }

    private static async Task<IReadOnlyList<JobView>> ReadAllAsync(string prefix, IJobBackend backend)
    {
        var jobsByName = new SortedDictionary<string, JobView>(StringComparer.Ordinal);
        string? cursor = null;
        do
        {
            var page = await backend.ListAsync(prefix, cursor).ConfigureAwait(false);
            foreach (var job in page.Jobs)
                jobsByName[job.Name] = job;
            cursor = page.Next;
        }
        while (cursor is not null);

        return [.. jobsByName.Values.OrderBy(job => JobStates.GetRank(job.State, job.Overdue is true))];
    }
}

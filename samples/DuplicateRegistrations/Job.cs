using DuplicateRegistrations.CommandLine;
using DuplicateRegistrations.Processes;
using DuplicateRegistrations.Registrations;

namespace DuplicateRegistrations;

/// <summary>Runs the registrations without and then with the lock, on the specified Redis server or a private one.</summary>
internal static class Job
{
    /// <param name="options">The command-line options.</param>
    /// <param name="progress">Receives the number of completed users in each run.</param>
    /// <param name="cancellationToken">Cancels the job and stops its processes.</param>
    public static async Task<JobResult> RunAsync(JobOptions options, IJobProgress progress, CancellationToken cancellationToken)
    {
        if (options.Redis is { } configuredEndpoint)
            return await RunAsync(options, progress, "Redis", $"Redis at {configuredEndpoint}", configuredEndpoint, cancellationToken);

        if (PrivateRedis.FindProgram() is { } program)
        {
            await using var redis = await PrivateRedis.StartAsync(program, cancellationToken);
            return await RunAsync(options, progress, "Redis", $"A private redis-server at {redis.Endpoint}", redis.Endpoint, cancellationToken);
        }

        await using var garnet = EmbeddedGarnet.Start();
        return await RunAsync(
            options,
            progress,
            "Garnet",
            $"There is no redis-server on the PATH, so Garnet serves at {garnet.Endpoint}",
            garnet.Endpoint,
            cancellationToken);
    }

    private static async Task<JobResult> RunAsync(
        JobOptions options, IJobProgress progress, string server, string description, string endpoint, CancellationToken cancellationToken)
    {
        progress.ReportMessage($"{description}; {options.Servers} API servers, each a process.");
        await using var redis = await SharedRedis.ConnectAsync(endpoint);
        var without = await new RegistrationRun(options, redis, useLock: false, progress.ReportWithoutLock).ExecuteAsync(cancellationToken);
        var with = await new RegistrationRun(options, redis, useLock: true, progress.ReportWithLock).ExecuteAsync(cancellationToken);
        return new JobResult(server, options.Servers, without, with);
    }
}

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
            return await RunAsync(options, progress, "Redis", $"Using Redis at {configuredEndpoint}", configuredEndpoint, cancellationToken);

        if (PrivateRedis.FindProgram() is { } program)
        {
            await using var redis = await PrivateRedis.StartAsync(program, cancellationToken);
            return await RunAsync(options, progress, "Redis", $"Started a temporary redis-server at {redis.Endpoint}", redis.Endpoint, cancellationToken);
        }

        await using var garnet = EmbeddedGarnet.Start();
        return await RunAsync(
            options,
            progress,
            "Garnet",
            $"Started Garnet at {garnet.Endpoint}, because redis-server isn't on the PATH",
            garnet.Endpoint,
            cancellationToken);
    }

    private static async Task<JobResult> RunAsync(
        JobOptions options, IJobProgress progress, string server, string description, string endpoint, CancellationToken cancellationToken)
    {
        progress.ReportMessage($"{description}.");
        progress.ReportMessage($"Application instances: {options.Servers}, each in a separate process.");
        await using var redis = await SharedRedis.ConnectAsync(endpoint);
        var without = await new RegistrationRun(options, redis, useLock: false, progress.ReportWithoutLock).ExecuteAsync(cancellationToken);
        var with = await new RegistrationRun(options, redis, useLock: true, progress.ReportWithLock).ExecuteAsync(cancellationToken);
        return new JobResult(server, options.Servers, without, with);
    }
}

using Microsoft.Extensions.Options;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Status;

namespace RedisLocking.Server;

/// <summary>Runs the service. The argument <c>create-key</c> creates an API key instead, and <c>healthcheck</c> probes a running service.</summary>
internal static class Program
{
    /// <summary>The exit code for an invalid configuration (EX_CONFIG in sysexits.h).</summary>
    private const int ConfigurationErrorExitCode = 78;

    /// <summary>The exit code for a failed background service (EX_SOFTWARE in sysexits.h).</summary>
    private const int InternalErrorExitCode = 70;

    private static async Task<int> Main(string[] args)
    {
        if (args is ["create-key"])
        {
            await Console.Out.WriteLineAsync(NewApiKey.Create().Describe());
            return 0;
        }

        if (args is ["healthcheck"])
            return await HealthCommand.RunAsync();

        try
        {
            var app = LockService.Create(args);
            var backgroundServices = app.Services.GetServices<IHostedService>().OfType<BackgroundService>().ToList();
            await app.RunAsync();

            // RunAsync also returns normally if a background service fails. Without this exit code, the process might not be restarted.
            var hasFailed = backgroundServices.Exists(service => service.ExecuteTask is { IsFaulted: true });
            return hasFailed ? InternalErrorExitCode : 0;
        }
        catch (OptionsValidationException exception)
        {
            foreach (var error in exception.Failures)
                await Console.Error.WriteLineAsync(error);
            return ConfigurationErrorExitCode;
        }
    }
}

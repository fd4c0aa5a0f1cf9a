using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Options;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Status;

namespace RedisLocking.Server;

/// <summary>Runs the service. The argument <c>create-key</c> creates an API key instead, and <c>healthcheck</c> probes a running service.</summary>
internal static class Program
{
    /// <summary>The exit code for an invalid configuration (EX_CONFIG in sysexits.h).</summary>
    private const int ConfigurationErrorExitCode = 78;

    /// <summary>The exit code for an unexpected error, such as a failed background service (EX_SOFTWARE in sysexits.h).</summary>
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

        return await RunServiceAsync(args, Console.Error);
    }

    /// <summary>Runs the service until it stops, and returns the exit code.</summary>
    /// <param name="args">The command-line arguments.</param>
    /// <param name="errors">The writer for the reason of a failure.</param>
    /// <param name="overrideServices">A callback with which tests replace services.</param>
    [SuppressMessage("Design", "CA1031", Justification = "An unhandled exception would abort the process instead of returning the exit code.")]
    internal static async Task<int> RunServiceAsync(string[] args, TextWriter errors, Action<IServiceCollection>? overrideServices = null)
    {
        try
        {
            await LockService.Create(args, overrideServices).RunAsync();
            return 0;
        }
        catch (OptionsValidationException exception)
        {
            foreach (var error in exception.Failures)
                await errors.WriteLineAsync(error);
            return ConfigurationErrorExitCode;
        }
        catch (Exception exception)
        {
            await errors.WriteLineAsync($"The lock service stopped because of an error. {exception}");
            return InternalErrorExitCode;
        }
    }
}

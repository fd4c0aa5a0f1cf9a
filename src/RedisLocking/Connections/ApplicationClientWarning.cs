using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;

namespace RedisLocking.Connections;

/// <summary>Warns that the guarantee for failovers doesn't apply to an application-managed client.</summary>
internal static class ApplicationClientWarning
{
    // Used as a set. With a single flag, a provider that logs elsewhere, or not at all, would suppress the warning in the application's log.
    private static readonly ConditionalWeakTable<ILoggerFactory, object?> WarnedFactories = [];

    /// <summary>Logs the warning, unless another provider or store with the same logger factory has done so.</summary>
    /// <param name="loggerFactory">The application's logger factory, or null if logging is disabled.</param>
    /// <param name="category">The log category of the provider or store.</param>
    /// <param name="optionsType">The name of the options type that has the connection string.</param>
    public static void LogOnce(ILoggerFactory? loggerFactory, string category, string optionsType)
    {
        if (loggerFactory is null)
            return;

        var isFirst = WarnedFactories.TryAdd(loggerFactory, value: null);
        if (!isFirst)
            return;

        var logger = new IsolatedLogger(loggerFactory.CreateLogger(category));
        logger.ApplicationClientInUse(optionsType);
    }
}

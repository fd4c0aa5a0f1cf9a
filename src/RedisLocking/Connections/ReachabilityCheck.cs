using System.Collections.Concurrent;
using RedisLocking.Diagnostics;

namespace RedisLocking.Connections;

/// <summary>
/// Logs one warning for each Redis address that an application can't connect to after startup. Otherwise, a wrong address would go unnoticed until
/// the first lock fails, because a client usually raises no event if it has never been connected.
/// </summary>
/// <remarks>
/// A timeout can't distinguish an unreachable server from a slow machine. This check therefore waits until the attempt to connect has failed, and then
/// confirms the failure repeatedly. It counts these checks instead of measuring the time, so a busy or paused process gets more time.
/// </remarks>
/// <param name="interval">The pause between two checks. This is real time, because an injected clock might be frozen.</param>
internal sealed class ReachabilityCheck(TimeSpan interval)
{
    /// <summary>With this interval, <see cref="ClientMonitor"/> has time to log a more specific warning first.</summary>
    public static readonly TimeSpan DefaultInterval = TimeSpan.FromSeconds(1);

    private const int Confirmations = 6;
    private const string DefaultReason = "it does not respond (check that Redis is running, and that the host, port, and ssl option are correct)";

    // Used as a set. Providers and stores have separate connections to the same server.
    private readonly ConcurrentDictionary<string, bool> _reportedAddresses = new(StringComparer.Ordinal);

    /// <summary>Completes when the connection is established or disposed, or when its failure has been logged.</summary>
    public async Task RunAsync(RedisConnection connection)
    {
        var reason = await TryOpenAsync(connection).ConfigureAwait(false);
        for (var check = 0; check < Confirmations && IsUnavailable(connection) && !connection.IsFailureLogged; check++)
        {
            await Task.Delay(interval, TimeProvider.System).ConfigureAwait(false);
            reason = await TryOpenAsync(connection).ConfigureAwait(false);
        }

        if (!IsUnavailable(connection))
            return;

        var isFirst = _reportedAddresses.TryAdd(connection.Address, value: true);
        if (isFirst && !connection.IsFailureLogged)
            connection.Logger.UnreachableAtStartup(connection.Address, reason);
    }

    private static bool IsUnavailable(RedisConnection connection) => connection is { WasConnected: false, IsDisposed: false };

    /// <summary>Waits for the current attempt to connect, or starts another one if it threw. Returns the reason to log if it has failed.</summary>
    private static async Task<string> TryOpenAsync(RedisConnection connection)
    {
        try
        {
            await connection.OpenAsync().ConfigureAwait(false);
            return connection.Diagnosis ?? DefaultReason;
        }
        catch (Exception error)
        {
            return connection.Diagnosis ?? error.Message;
        }
    }
}

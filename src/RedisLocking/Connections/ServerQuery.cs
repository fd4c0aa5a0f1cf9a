using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Sends background queries to a server. A rejected or timed-out query is returned as a result instead of being thrown.</summary>
internal static class ServerQuery
{
    /// <summary>The default timeout for a reply. It allows the client two or three connection attempts.</summary>
    public static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Sends a query and waits at most <see cref="ReplyTimeout"/>. Returns either the reply or the exception.</summary>
    public static Task<(T? Reply, Exception? Failure)> SendAsync<T>(Func<Task<T>> query, MonotonicClock clock, CancellationToken cancellationToken) =>
        SendAsync(query, ReplyTimeout, clock, cancellationToken);

    /// <summary>Sends a query and waits at most <paramref name="timeout"/>. Returns either the reply or the exception.</summary>
    public static async Task<(T? Reply, Exception? Failure)> SendAsync<T>(
        Func<Task<T>> query, TimeSpan timeout, MonotonicClock clock, CancellationToken cancellationToken)
    {
        Task<T>? reply = null;
        try
        {
            reply = query();
            var replyOrTimeout = reply.WaitAsync(timeout, clock.Provider, cancellationToken);
            await ((Task)replyOrTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A starved thread pool might process the timeout before it delivers a reply that arrived in time, so prefer the reply.
            var completed = reply.IsCompleted ? reply : replyOrTimeout;
            var result = await completed.ConfigureAwait(false);
            return (Reply: result, Failure: null);
        }
        catch (Exception failure)
        {
            reply?.IgnoreFailure();
            return (default, failure);
        }
    }

    /// <summary>Queries whether the server is a primary. Without a reply, uses the client's cached role, which can be a minute old.</summary>
    public static async Task<bool> IsPrimaryAsync(IServer server, MonotonicClock clock, CancellationToken cancellationToken)
    {
        var (info, _) = await SendAsync(() => server.InfoRawAsync("replication"), clock, cancellationToken).ConfigureAwait(false);
        var role = GetField(info, "role");
        if (role is null)
            return !server.IsReplica;
        return role is "master" or "primary";
    }

    /// <summary>Returns a field of an <c>INFO</c> reply, such as <c>master</c> from the line <c>role:master</c>, or null if it's missing.</summary>
    public static string? GetField(string? info, string name)
    {
        foreach (var line in info.AsSpan().EnumerateLines())
        {
            if (!line.StartsWith(name, StringComparison.Ordinal))
                continue;

            var afterName = line[name.Length..];
            if (afterName is [':', .. var value])
                return value.Trim().ToString();
        }

        return null;
    }
}

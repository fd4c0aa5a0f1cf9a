using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Questions to a server that no caller waits for. A refusal or a missing answer is no error.</summary>
internal static class ServerQuestion
{
    /// <summary>How long a server and the client have for an answer. Long enough for two or three attempts of the client to connect.</summary>
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Asks, and waits for the answer until <see cref="AnswerTimeout"/> or a cancellation. Returns the answer or the failure.</summary>
    public static Task<(T? Answer, Exception? Failure)> AskAsync<T>(Func<Task<T>> ask, MonotonicClock clock, CancellationToken cancellationToken) =>
        AskAsync(ask, AnswerTimeout, clock, cancellationToken);

    /// <summary>Same, with another timeout.</summary>
    public static async Task<(T? Answer, Exception? Failure)> AskAsync<T>(Func<Task<T>> ask, TimeSpan timeout, MonotonicClock clock, CancellationToken cancellationToken)
    {
        Task<T>? answer = null;
        try
        {
            answer = ask();
            var inTime = answer.WaitAsync(timeout, clock.Provider, cancellationToken);
            await ((Task)inTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A starved thread pool may run the timeout before it passes on an answer that came in time.
            return (await (answer.IsCompleted ? answer : inTime).ConfigureAwait(false), null);
        }
        catch (Exception failure)
        {
            answer?.IgnoreFailure();
            return (default, failure);
        }
    }

    /// <summary>Whether the server is a primary. If it does not say, the client's opinion counts, which can be a minute old.</summary>
    public static async Task<bool> IsPrimaryAsync(IServer server, MonotonicClock clock, CancellationToken cancellationToken)
    {
        var (info, _) = await AskAsync(() => server.InfoRawAsync("replication"), clock, cancellationToken).ConfigureAwait(false);
        return Field(info, "role") is { } role ? role is "master" or "primary" : !server.IsReplica;
    }

    /// <summary>A field of an answer to <c>INFO</c>. Null if it is missing.</summary>
    public static string? Field(string? info, string name)
    {
        foreach (var line in info.AsSpan().EnumerateLines())
        {
            if (line.StartsWith(name, StringComparison.Ordinal) && line[name.Length..] is [':', .. var value])
                return value.Trim().ToString();
        }

        return null;
    }
}

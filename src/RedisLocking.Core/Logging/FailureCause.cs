using System.Text;
using RedisLocking.Optimistic;

namespace RedisLocking.Core.Logging;

/// <summary>Groups failures by their message, because one exception type covers causes as different as a timeout and a wrong password.</summary>
internal static class FailureCause
{
    // A message starts with its cause. The rest is advice, or the diagnostic state of a client.
    private const int MaxLength = 160;

    /// <summary>Returns a string that is equal for failures that differ only in their lock name, key or numbers, such as durations and IDs.</summary>
    public static string Identify(Exception failure)
    {
        var message = GetMessageWithoutName(failure).AsSpan();
        var cause = new StringBuilder(MaxLength);
        foreach (var range in message.Split(' '))
        {
            var word = message[range];
            if (cause.Length + word.Length > MaxLength)
                break;
            if (!word.ContainsAnyInRange('0', '9'))
                cause.Append(word);
        }

        return cause.ToString();
    }

    private static string GetMessageWithoutName(Exception failure) => failure switch
    {
        LockException or StoreUnavailableException when failure.InnerException is { } inner => GetMessageWithoutName(inner),
        LockException lockFailure => failure.Message.Replace($"'{lockFailure.Name}'", "", StringComparison.Ordinal),
        StoreUnavailableException storeFailure => failure.Message.Replace($"'{storeFailure.Key}'", "", StringComparison.Ordinal),
        _ => failure.Message,
    };
}

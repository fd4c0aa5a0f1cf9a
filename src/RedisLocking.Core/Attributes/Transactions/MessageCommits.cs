namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>Tells an idempotent request that a fenced message has committed in its flow. Such a commit cannot contain the request's answer.</summary>
internal sealed class MessageCommits
{
    private static readonly AsyncLocal<MessageCommits?> Current = new();

    private volatile Type? _first;

    /// <summary>The type of the first message that has committed, or null.</summary>
    public Type? First => _first;

    /// <summary>Call it in the <c>async</c> method that calls the endpoint.</summary>
    public static MessageCommits Enter() => Current.Value = new MessageCommits();

    /// <summary>Reports a commit to the request of the current flow, if there is one.</summary>
    public static void Add(Type message)
    {
        if (Current.Value is { } commits)
            commits._first ??= message;
    }
}

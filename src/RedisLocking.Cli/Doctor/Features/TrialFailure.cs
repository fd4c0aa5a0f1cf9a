using RedisLocking.Connections;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Converts the exception of a feature test to a verdict with advice.</summary>
internal static class TrialFailure
{
    private static readonly (string Phrase, string Advice)[] Causes =
    [
        (FailurePhrases.OutOfMemory, MemoryCheck.Advice),
        (FailurePhrases.TooFewReplicas, ReplicationCheck.TooFewReplicasAdvice),
        (FailurePhrases.CannotPersist, PersistenceCheck.FailedWritesAdvice),
    ];

    /// <summary>Returns the verdict for an exception.</summary>
    /// <param name="error">The exception.</param>
    /// <param name="isEssential">Whether every user needs the feature. An ACL can intentionally exclude the other features.</param>
    public static Verdict ToVerdict(Exception error, bool isEssential)
    {
        // The outer message adds only the name of a sandbox lock or entry, which means nothing to the user.
        var message = (error.InnerException as StoreFailure ?? error).Message;
        if (message.Contains(FailurePhrases.MissingPermission, StringComparison.Ordinal))
        {
            var status = isEssential ? Status.Failed : Status.Warning;
            var withoutReply = message.Split(FailurePhrases.ReplySeparator)[0];
            return new Verdict(status, Sentence.From(withoutReply), "See the check 'rights'.");
        }

        foreach (var (phrase, advice) in Causes)
        {
            if (message.Contains(phrase, StringComparison.Ordinal))
                return Verdict.Failed(Sentence.From($"{phrase}, so writes are rejected"), advice);
        }

        return Verdict.Failed(Sentence.From(message), "Check the server log. docs/operations/redis.md lists the supported servers and settings.");
    }
}

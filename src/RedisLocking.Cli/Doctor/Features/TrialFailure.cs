using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Converts the exception of a feature test to a verdict with advice.</summary>
internal static class TrialFailure
{
    // The phrases that identify a cause in the library's exception messages. They must match those messages.
    private static readonly (string Words, string Cure)[] Causes =
    [
        ("Redis has reached its maxmemory", Memory.Cure),
        ("the primary has fewer replicas than min-replicas-to-write", Replication.CureOfTooFew),
        ("Redis cannot persist", Persistence.CureOfFailedWrites),
    ];

    /// <summary>Returns the verdict for an exception.</summary>
    /// <param name="error">The exception.</param>
    /// <param name="isEssential">Whether every user needs the feature. An ACL can intentionally exclude the other features.</param>
    public static Verdict VerdictOf(Exception error, bool isEssential)
    {
        // The outer message adds only the name of a sandbox lock or entry, which means nothing to the user.
        var why = (error.InnerException as StoreFailure ?? error).Message;
        if (why.Contains("the Redis user lacks a permission", StringComparison.Ordinal))
            return new Verdict(isEssential ? Status.Failed : Status.Warning, Sentence.Of(why.Split("; Redis answered")[0]), "See the check 'rights'.");

        return Array.Find(Causes, cause => why.Contains(cause.Words, StringComparison.Ordinal)) is ({ } words, var cure)
            ? Verdict.Failed(Sentence.Of($"{words}, so writes are rejected"), cure)
            : Verdict.Failed(Sentence.Of(why), "Check the server log. docs/redis.md lists the supported servers and settings.");
    }
}

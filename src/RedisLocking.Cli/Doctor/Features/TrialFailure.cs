using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Turns the exception of a trial into a verdict with advice.</summary>
internal static class TrialFailure
{
    // The words by which the engine names a cause.
    private static readonly (string Words, string Cure)[] Causes =
    [
        ("Redis has reached its maxmemory", Memory.Cure),
        ("the primary has fewer replicas than min-replicas-to-write", Replication.CureOfTooFew),
        ("Redis cannot persist", Persistence.CureOfFailedWrites),
    ];

    /// <param name="error">The exception.</param>
    /// <param name="isEssential">Whether every user needs the feature. An ACL may leave out the others on purpose.</param>
    public static Verdict VerdictOf(Exception error, bool isEssential)
    {
        // The outer message adds only the name of a lock or an entry that the user does not know.
        var why = (error.InnerException as StoreFailure ?? error).Message;
        if (why.Contains("the Redis user lacks a permission", StringComparison.Ordinal))
            return new Verdict(isEssential ? Status.Failed : Status.Warning, Sentence.Of(why.Split("; Redis answered")[0]), "See the check 'rights'.");

        return Array.Find(Causes, cause => why.Contains(cause.Words, StringComparison.Ordinal)) is ({ } words, var cure)
            ? Verdict.Failed(Sentence.Of($"{words}, so writes are refused"), cure)
            : Verdict.Failed(Sentence.Of(why), "Read the log of the server. docs/redis.md lists the servers and the settings that work.");
    }
}

using System.Globalization;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>
/// The exception that is thrown when every allowed attempt of a transaction failed because another transaction changed an entry that it had
/// read. Nothing was written.
/// </summary>
public sealed class StmConflictException : Exception
{
    /// <summary>Initializes a new instance of the <see cref="StmConflictException"/> class.</summary>
    /// <param name="attempts">See <see cref="Attempts"/>.</param>
    /// <param name="hottestKey">See <see cref="HottestKey"/>.</param>
    /// <param name="conflicts">The number of attempts that failed because of that entry.</param>
    public StmConflictException(int attempts, string hottestKey, int conflicts)
        : base(
            string.Create(
                CultureInfo.InvariantCulture,
                $"The transaction was run {attempts} times, and each time another caller changed an entry that it had read. "
                + $"'{Printable.Escape(hottestKey)}' caused {conflicts} of the conflicts. Nothing was written. "
                + $"Use a lock for an entry with this much contention."))
    {
        Attempts = attempts;
        HottestKey = hottestKey;
    }

    /// <summary>
    /// Gets the number of attempts. A run isn't counted if it started with entries from the in-process cache and the store rejected it.
    /// </summary>
    public int Attempts { get; }

    /// <summary>Gets the entry that caused the most conflicts.</summary>
    public string HottestKey { get; }
}

namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Specifies what a command might do, which determines what the fence does before it. The values are ordered from weakest to strongest.</summary>
internal enum SqlEffect
{
    /// <summary>
    /// The command doesn't access any rows, like a <c>SET</c> statement, and might have to be the first statement of its transaction. This is also the
    /// default value, which is used if the effect wasn't determined.
    /// </summary>
    Setting,

    /// <summary>The command rolls back to a savepoint, which releases the row locks that were acquired after it.</summary>
    PartialRollback,

    /// <summary>The command only reads.</summary>
    Read,

    /// <summary>The command is a write that EF Core generated, so it's known not to commit or to change the schema.</summary>
    Write,

    /// <summary>The command looks like a query, but might call a function that writes.</summary>
    RawQuery,

    /// <summary>The command is raw SQL that writes, or whose kind is unknown.</summary>
    RawWrite,

    /// <summary>The command performs database maintenance, and changes no rows.</summary>
    Maintenance,

    /// <summary>The command changes the schema or calls a procedure. Wrapping it in a transaction could change its result.</summary>
    Standalone,

    /// <summary>The command reads or writes, and also contains a statement that must be the first of its transaction or must run outside of one.</summary>
    MustRunFirst,

    /// <summary>
    /// The command begins or ends a transaction, or combines a write with a maintenance statement or a MySQL schema change. Such statements can commit
    /// implicitly, or might not be allowed in a transaction.
    /// </summary>
    Unguardable,
}

/// <summary>Provides extension methods for <see cref="SqlEffect"/>.</summary>
internal static class SqlEffectExtensions
{
    /// <summary>Determines whether the command is meant to change rows.</summary>
    public static bool Writes(this SqlEffect effect) => effect is SqlEffect.Write or SqlEffect.RawWrite or >= SqlEffect.Standalone;
}

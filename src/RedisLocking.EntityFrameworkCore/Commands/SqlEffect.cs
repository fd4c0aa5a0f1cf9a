namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>What a command may do, and so what the fence does before it.</summary>
internal enum SqlEffect
{
    /// <summary>It touches no row, and may have to be the first statement of its transaction. Also stands for an effect that was not asked for.</summary>
    Setting,

    /// <summary>It rolls back to a savepoint, which gives up the rows that were held since.</summary>
    PartialRollback,

    Read,

    /// <summary>EF has generated it, so it writes and does nothing else.</summary>
    Write,

    /// <summary>It looks like a query, but may call a function that writes.</summary>
    RawQuery,

    /// <summary>It writes, or is of an unknown kind.</summary>
    RawWrite,

    /// <summary>It maintains the database, and changes no row.</summary>
    Maintenance,

    /// <summary>It changes the schema or calls a procedure. A transaction that the application does not expect could change its result.</summary>
    Standalone,

    /// <summary>It reads or writes together with a statement that must be the first of its transaction, or outside of one.</summary>
    First,

    /// <summary>It begins or ends a transaction, or it writes together with a statement that does.</summary>
    Unguardable,
}

internal static class SqlEffects
{
    /// <summary>Whether the command is meant to change rows.</summary>
    public static bool Writes(this SqlEffect effect) => effect is SqlEffect.Write or SqlEffect.RawWrite or >= SqlEffect.Standalone;
}

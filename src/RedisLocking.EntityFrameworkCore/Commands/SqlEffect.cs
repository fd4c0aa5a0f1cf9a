namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>What a command may do, and so what the fence does before it.</summary>
internal enum SqlEffect
{
    /// <summary>It touches no row, and may have to be the first statement of its transaction.</summary>
    Setting,

    Read,

    /// <summary>EF has generated it, so it writes and does nothing else.</summary>
    Write,

    /// <summary>It may write, and a procedure may also commit.</summary>
    RawWrite,

    /// <summary>It changes the schema or maintains the database, which many statements cannot do in a transaction.</summary>
    Maintenance,

    /// <summary>It begins or ends a transaction, or it writes together with a statement that cannot run in one.</summary>
    Unguardable,
}

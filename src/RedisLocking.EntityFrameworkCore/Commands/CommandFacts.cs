using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>The transaction that a command would run in without the fence.</summary>
internal enum TransactionKind
{
    /// <summary>The command commits by itself.</summary>
    None,

    /// <summary>Its commit passes through EF.</summary>
    OfContext,

    /// <summary>The application has the driver's transaction, and can commit it without EF.</summary>
    HandedOut,

    /// <summary>That of a <c>TransactionScope</c>, whose commit EF does not see.</summary>
    OfScope,
}

/// <summary>What is known of a command. The facts about guards are gathered when EF creates it, and the others when its connection is open.</summary>
/// <param name="Source">What has created it.</param>
/// <param name="HasRawSql">Whether it is a LINQ query that contains raw SQL.</param>
internal readonly record struct CommandFacts(CommandSource Source, bool HasRawSql)
{
    /// <summary>Whether it runs in a transaction of <c>[Fenced]</c> or <c>GuardAsync</c>.</summary>
    public bool IsGuarded { get; init; }

    /// <summary>Whether a fenced handler of the flow uses its database through another context, whose transaction it has not joined.</summary>
    public bool IsBesideHandler { get; init; }

    /// <summary>Whether a fenced handler of the flow uses its database through any context.</summary>
    public bool IsCovered { get; init; }

    /// <summary>Whether the flow has a lease of any kind.</summary>
    public bool HasLease { get; init; }

    /// <summary>Whether it works under a lock with one holder, or saves changes that were made under one.</summary>
    public bool HasLocks { get; init; }

    /// <summary>Whether an earlier command of its transaction has worked under such a lock.</summary>
    public bool TransactionHasLocks { get; init; }

    /// <summary>Whether its claim would wait for another context of the scope, because the database has one writer.</summary>
    public bool HasWriterBeside { get; init; }

    public SqlEffect Effect { get; init; }

    public TransactionKind Transaction { get; init; }
}

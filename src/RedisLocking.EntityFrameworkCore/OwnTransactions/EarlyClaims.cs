using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Claims the locks of the flow before a transaction begins, because its rollback would undo a claim inside it.</summary>
internal static class EarlyClaims
{
    /// <summary>Claims the locks, and keeps the connection open for what comes next.</summary>
    public static T ClaimBefore<T>(this ContextFence? fence, Func<T> next)
    {
        if (fence is null || !IsDue(fence))
            return next();

        fence.Connection.Open();
        try
        {
            fence.ClaimAloneAsync(CancellationToken.None).GetAwaiter().GetResult();
            return next();
        }
        finally
        {
            fence.Connection.Close();
        }
    }

    /// <inheritdoc cref="ClaimBefore"/>
    public static async Task<T> ClaimBeforeAsync<T>(this ContextFence? fence, Func<Task<T>> next, CancellationToken cancellationToken)
    {
        if (fence is null || !IsDue(fence))
            return await next().ConfigureAwait(false);

        await fence.Connection.OpenAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await fence.ClaimAloneAsync(cancellationToken).ConfigureAwait(false);
            return await next().ConfigureAwait(false);
        }
        finally
        {
            await fence.Connection.CloseAsync().ConfigureAwait(false);
        }
    }

    private static bool IsDue(ContextFence fence) => fence.Connection.CurrentTransaction is null && ApplicationTransactions.Ambient is null && fence.LacksClaim;
}

using RedisLocking;

namespace Wallet.Pipeline;

#region wallet-result
public sealed record Rejected(string Reason);

public sealed record Busy(TimeSpan RetryAfter);

public union Result<T>(T, Rejected, Busy) : IBusyResult<Result<T>>
{
    static Result<T> IBusyResult<Result<T>>.From(Busy busy) => busy;
}

public interface IBusyResult<TSelf>
{
    static abstract TSelf From(Busy busy);
}

public sealed class BusyResultFactory<TResponse> : ILockConflictFactory<TResponse>
    where TResponse : IBusyResult<TResponse>
{
    public TResponse CreateResponse(LockConflictException conflict) => TResponse.From(new Busy(conflict.RetryAfter ?? TimeSpan.FromSeconds(1)));
}
#endregion

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Marks the exception for a save that would overwrite a newer change with data from before the lock. The request can be retried.</summary>
internal interface IStaleDataFailure;

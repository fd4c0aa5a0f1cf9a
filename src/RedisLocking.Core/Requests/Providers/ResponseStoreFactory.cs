namespace RedisLocking.Core.Requests.Providers;

/// <summary>Returns the idempotency store of a lock provider. Each provider registers one, and the last registration is used.</summary>
internal delegate IAnswerStore ResponseStoreFactory(IServiceProvider services);

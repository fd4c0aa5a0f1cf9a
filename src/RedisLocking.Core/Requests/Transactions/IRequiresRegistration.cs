namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Provides the part of <see cref="IFencedWork.CheckSetUp"/> that creates no context, and can therefore run before the hosted services.</summary>
internal interface IRequiresRegistration
{
    /// <summary>Throws if the application hasn't registered the fence.</summary>
    void CheckRegistration(IServiceProvider services);
}

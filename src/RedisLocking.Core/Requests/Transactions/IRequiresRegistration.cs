// A public attribute implements this interface, so the API compatibility check requires its released full name.
namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>Provides the part of <see cref="IFencedWork.CheckSetUp"/> that creates no context, and can therefore run before the hosted services.</summary>
internal interface IRequiresRegistration
{
    /// <summary>Throws if the application hasn't registered the fence.</summary>
    void CheckRegistration(IServiceProvider services);
}

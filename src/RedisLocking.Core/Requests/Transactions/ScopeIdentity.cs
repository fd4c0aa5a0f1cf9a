using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Identifies a service scope. Some containers use multiple <see cref="IServiceProvider"/> instances for one scope.</summary>
internal sealed class ScopeIdentity
{
    public static void Add(IServiceCollection services) => services.TryAddScoped(static _ => new ScopeIdentity());

    public static bool AreSame(IServiceProvider first, IServiceProvider second) =>
        ReferenceEquals(first, second) || (Find(first) is { } identity && identity == Find(second));

    private static ScopeIdentity? Find(IServiceProvider services)
    {
        try
        {
            return services.GetService<ScopeIdentity>();
        }
        catch (InvalidOperationException)
        {
            return null; // The scope is disposed, or it is the root of a container that validates scopes.
        }
    }
}

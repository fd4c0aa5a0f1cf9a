using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Requests.Providers;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>
/// Represents a call that specifies its lock names as arguments, such as <c>RunLockedAsync</c>. It runs as a message of this type, with the default policy,
/// and shares the leases that its async flow already holds.
/// </summary>
/// <param name="Caller">Identifies the calling code in log messages and errors.</param>
/// <param name="Names">The names of the locks.</param>
/// <param name="Wait">How long to wait for other holders.</param>
internal sealed record LockedCall(string Caller, IReadOnlyList<LockName> Names, TimeSpan Wait)
{
    /// <summary>Acquires the locks and runs the work.</summary>
    /// <param name="services">The application's services, which must include a lock provider.</param>
    /// <param name="transactions">The transactions and saves to which the release can be deferred, or null if they aren't tracked.</param>
    /// <param name="work">The work.</param>
    /// <param name="cancellationToken">A token that cancels the wait and the work.</param>
    [RequiresUnreferencedCode(PlaceholderPath.TrimmingWarning)]
    public Task<TResult> RunAsync<TResult>(
        IServiceProvider services, ApplicationTransactions? transactions, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken)
    {
        var policies = services.GetService<IOptions<LockPolicies>>()?.Value ?? new LockPolicies();
        var settings = LockedMessage.ForCall(Caller, policies.Default with { Wait = Wait });
        var logger = services.GetService<ILoggerFactory>()?.CreateLogger(MessageLocks.LogCategory);
        var locks = new MessageTypeLocks(settings, services.GetRequiredService<ILockProvider>(), policies, logger, loggerFactory: null, root: null);
        var request = new RunningMessage(locks, message: this, scope: null, cancellationToken) { Transactions = transactions };
        return request.HandleAsync(work, onConflict: null);
    }
}

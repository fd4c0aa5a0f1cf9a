using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Routing;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for docs/web/forms.md and related pages.</summary>
internal static class Forms
{
    public static void RazorPages(WebApplication app)
    {
        #region forms-razor
        app.MapRazorPages().WithStaticAssets().ForRoute("/Identity/Account/Register")
            .RequireLock("register:{form:Input.Email|trim|upper|hash}", new LockPolicy { Wait = TimeSpan.FromSeconds(10) })
            .RequireIdempotency(new IdempotentAttribute { Key = "{form:__RequestVerificationToken}" });
        #endregion
    }

    public static void Api(WebApplication app)
    {
        #region forms-api
        app.MapIdentityApi<IdentityUser>().ForRoute("/register")
            .RequireLock("register:{body:email|trim|upper|hash}", new LockPolicy { Wait = TimeSpan.FromSeconds(10) });
        #endregion
    }

    public static async Task<string> ClickAsync(ILockProvider locks, Guid voucherId)
    {
        string message;
        #region forms-interactive
        await using var lease = await locks.Mutex(LockName.Format($"voucher:{voucherId}")).TryAcquireAsync();
        message = lease is null ? "This voucher is being redeemed." : await RedeemAsync(voucherId, lease);
        #endregion
        return message;
    }

    public static async Task WelcomeAsync(IAfterCommit afterCommit, IEmails emails, string address)
    {
        #region after-commit
        await afterCommit.RunAsync(() => emails.SendWelcomeAsync(address));
        #endregion
    }

    public static void RequestId(WebApplication app)
    {
        #region idempotency-key
        app.MapPost("/orders", [Idempotent(Key = "{header:x-requestid}")] () => Results.Created());
        #endregion
    }

    private static Task<string> RedeemAsync(Guid voucherId, ILockLease lease) => Task.FromResult($"{voucherId} under {lease.Name}");

    public interface IEmails
    {
        Task SendWelcomeAsync(string address);
    }

    #region mediatr-wrapper
    [Locked(Inner = nameof(Command))]
    public sealed record Identified<TCommand, TResult>(TCommand Command, Guid Id) : IRequest<TResult>;
    #endregion
}

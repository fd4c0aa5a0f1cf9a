using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The documents' words on registration and forms.</summary>
internal static class Forms
{
    public static void Services(WebApplicationBuilder builder)
    {
        #region forms-services
        builder.Services.AddRedisLocking("localhost:6379").AddEndpointLocking();
        #endregion
    }

    public static void RazorPages(WebApplication app)
    {
        #region forms-razor
        app.MapRazorPages().WithStaticAssets().ForRoute("/Identity/Account/Register")
            .RequireLock("register:{form:Input.Email|trim|upper|hash}", new() { Wait = TimeSpan.FromSeconds(10), WhenValueIsMissing = WhenValueIsMissing.Proceed })
            .RequireIdempotency(new IdempotentAttribute { Key = "{form:__RequestVerificationToken}", WaitMilliseconds = 30_000 });
        #endregion
    }

    public static void Api(WebApplication app)
    {
        #region forms-api
        app.MapIdentityApi<IdentityUser>().ForRoute("/register")
            .RequireLock("register:{body:email|trim|upper|hash}", new() { Wait = TimeSpan.FromSeconds(10), WhenValueIsMissing = WhenValueIsMissing.Proceed });
        #endregion
    }

    public static async Task RedeemAsync(ILockProvider locks, string code, Func<string, ILockLease, CancellationToken, Task> redeemAsync, Action<string> show)
    {
        #region forms-interactive
        if (!await locks.Mutex(LockName.Format($"voucher:{code}")).TryRunAsync((lease, ct) => redeemAsync(code, lease, ct)))
            show("This voucher is being redeemed.");
        #endregion
    }

    public static async Task WelcomeAsync(IAfterCommit afterCommit, IMails mails, string address)
    {
        #region after-commit
        await afterCommit.RunAsync(() => mails.SendWelcomeAsync(address));
        #endregion
    }

    public static void RequestId(WebApplication app)
    {
        #region idempotency-key
        app.MapPost("/orders", [Idempotent(Key = "{header:x-requestid}")] () => Results.Created());
        #endregion
    }

    public interface IMails
    {
        Task SendWelcomeAsync(string address);
    }

    #region mediatr-wrapper
    [Locked(Inner = nameof(Command))]
    public sealed record Identified<TCommand, TResult>(TCommand Command, Guid Id) : IRequest<TResult>;
    #endregion
}

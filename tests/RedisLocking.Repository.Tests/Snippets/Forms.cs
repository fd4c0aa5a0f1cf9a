using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for the pages that docs/web/forms.md refers to.</summary>
internal static class Forms
{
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

    public interface IEmails
    {
        Task SendWelcomeAsync(string address);
    }

    #region mediatr-wrapper
    [Locked(Inner = nameof(Command))]
    public sealed record Identified<TCommand, TResult>(TCommand Command, Guid Id) : IRequest<TResult>;
    #endregion
}

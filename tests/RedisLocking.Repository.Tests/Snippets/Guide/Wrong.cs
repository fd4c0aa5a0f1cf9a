using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Testing;
using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>The wrong version of each common mistake in the guide.</summary>
internal static class Wrong
{
    public static void Map(WebApplication app)
    {
        #region guide-case-wrong
        app.MapPost("/users", [Locked("register:{body:email}")] (NewUser user) => RegisterAsync(user));
        #endregion
    }

    public static async Task RepeatAsync()
    {
        #region guide-key-wrong
        await RetryAsync(() => SendPaymentAsync(key: Guid.NewGuid()));
        #endregion
    }

    public static async Task TestAsync(TestLocks locks)
    {
        #region guide-test-wrong
        var results = await Task.WhenAll(PayAsync(locks), PayAsync(locks));
        Assert.Contains("LockConflictException", results);
        #endregion
    }

    #region guide-nested-wrong
    [Locked("order:{OrderId}")]
    public sealed record Invoice(int OrderId) : IRequest;
    #endregion
}

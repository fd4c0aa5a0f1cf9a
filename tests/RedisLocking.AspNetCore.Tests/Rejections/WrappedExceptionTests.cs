using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Rejections;

/// <summary>Tests an application that wraps exceptions, and maps its wrapper to a response.</summary>
[Tier.Unit]
public sealed class WrappedExceptionTests
{
    private const int ApplicationStatus = StatusCodes.Status423Locked;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Application_chooses_the_response_for_its_wrapper_of_a_conflict(bool losesKey)
    {
        var conflict = new LockConflictException("order", TimeSpan.Zero);

        (await GetStatusAsync(conflict, losesKey)).ShouldBe(ApplicationStatus);
        new ShopException(conflict).ToLockProblem(new DefaultHttpContext()).ShouldBeNull();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Application_chooses_the_response_if_its_idempotent_endpoint_wraps_a_cancellation(bool losesKey) =>
        (await GetStatusAsync(new OperationCanceledException(), losesKey)).ShouldBe(ApplicationStatus);

    private static async Task<int> GetStatusAsync(Exception cause, bool losesKey)
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.UseExceptionHandler(new ExceptionHandlerOptions { StatusCodeSelector = failure => failure is ShopException ? ApplicationStatus : 500 });
                app.MapPost("/", [Idempotent] string (ILockProvider provider) =>
                {
                    var locks = (FakeLockProvider)provider;
                    if (losesKey)
                        locks.Lose(locks.Acquired.Single());
                    throw new ShopException(cause);
                });
            },
            services: services => services.AddProblemDetails());
        return await app.Http.PostAsync("/", ["a"]).GetStatusAsync();
    }

    private sealed class ShopException(Exception cause) : Exception("The request failed.", cause);
}

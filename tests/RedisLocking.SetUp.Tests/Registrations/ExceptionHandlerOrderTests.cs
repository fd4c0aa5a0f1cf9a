using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RedisLocking.SetUp.Tests.Registrations;

[Tier.Unit]
public sealed class ExceptionHandlerOrderTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_exception_handler_added_with_TryAdd_runs_after_the_lock_handler(bool isAddedBeforeLocks)
    {
        var builder = WebApplication.CreateSlimBuilder();
        if (isAddedBeforeLocks)
            builder.Services.TryAddSingleton<IExceptionHandler, ApplicationHandler>();
        builder.AddRedisLocks();
        builder.Services.AddInMemoryLocking();
        builder.Services.TryAddSingleton<IExceptionHandler, ApplicationHandler>();

        await using var app = builder.Build();

        var handlers = app.Services.GetServices<IExceptionHandler>().Select(handler => handler.GetType().Name);
        handlers.ShouldBe(["LockExceptionHandler", nameof(ApplicationHandler)]);
    }

    private sealed class ApplicationHandler : IExceptionHandler
    {
        public ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken) => new(true);
    }
}

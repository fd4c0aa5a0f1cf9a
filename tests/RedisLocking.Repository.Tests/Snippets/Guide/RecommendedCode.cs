using System.Data.Common;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;
using RedisLocking.Testing;
using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>The recommended code for tasks in the manual that are easy to get wrong.</summary>
internal static class RecommendedCode
{
    public static void Map(WebApplication app)
    {
        #region guide-case-right
        app.MapPost("/users", [Locked("register:{body:email|trim|lower}")] (NewUser user) => RegisterAsync(user));
        #endregion
    }

    public static async Task WriteAsync(DbTransaction transaction, ILockLease lease, SqlFence fence)
    {
        #region guide-guard-right
        await fence.GuardAsync(transaction, lease);
        await MarkAsPaidAsync(transaction);
        await transaction.CommitAsync();
        #endregion
    }

    public static async Task TestJobAsync(TestLocks locks)
    {
        #region testing-job
        await using var lease = await locks.Mutex("report").AcquireAsync(TimeSpan.Zero);
        var occurrence = new DateTimeOffset(2030, 1, 1, 2, 0, 0, TimeSpan.Zero);
        await new Report().RunAsync(new JobRun(occurrence, Attempt: 1, lease), lease.Lost);
        #endregion
    }

    public static async Task TestAsync(TestLocks locks)
    {
        #region guide-test-right
        using var otherHolder = locks.Hold("order:42");
        Assert.Equal("LockConflictException", await PayAsync(locks));
        #endregion
    }

    public static void Connect(WebApplicationBuilder builder)
    {
        #region guide-prefix-right
        builder.AddRedisLocks(configure: options => options.KeyPrefix = $"shop-{builder.Environment.EnvironmentName}");
        #endregion
    }

    #region guide-nested-right
    [Locked("order:{OrderId}", ShareHeld = true)]
    public sealed record Invoice(int OrderId) : IRequest;
    #endregion
}

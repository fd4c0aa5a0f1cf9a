using System.Data.Common;
using Medallion.Threading;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for docs/analyzers.md. The analyzer tests verify the diagnostics that each one produces.</summary>
internal static class Mistakes
{
    public static void Templates(WebApplication app)
    {
        #region rl0001-wrong
        app.MapPost("/orders/{id}/pay", PayAsync).RequireLock("order:{id|lowercase}");   // write lower
        #endregion

        #region rl0002-wrong
        app.MapPost("/orders/{id}/pay", PayAsync).RequireLock("order:{route:orderId}");   // write {route:id}
        app.MapPost("/users", (NewUser user) => RegisterAsync(user)).RequireLock("register:{userName|trim|lower}");   // write {body:userName|trim|lower}
        #endregion

        #region rl0006-wrong
        app.MapGet("/orders/{id}", ShowAsync).RequireLock("order:{id}");
        #endregion
    }

    public static async Task LostAsync(IDistributedLock one, CancellationToken ct)
    {
        #region rl0003-wrong
        var lease = await one.AcquireAsync(TimeSpan.FromSeconds(5), ct);   // write await using var
        await WorkAsync(lease.FencingToken, ct);
        #endregion
    }

    public static async Task CallOldLibraryAsync(IDistributedLockProvider old, ILockProvider locks, CancellationToken ct)
    {
        #region rl0008-wrong
        await using var handle = await old.TryAcquireLockAsync("report", TimeSpan.FromSeconds(5), ct);
        if (handle != null)
            await WorkAsync(handle.HandleLostToken);
        #endregion
        ArgumentNullException.ThrowIfNull(locks);
    }

    public static async Task CallDirectlyAsync(ILockProvider locks, CancellationToken ct)
    {
        #region rl0008-right
        await using var handle = await locks.Mutex("report").TryAcquireAsync(TimeSpan.FromSeconds(5), ct);
        if (handle != null)
            await WorkAsync(handle.Lost);
        #endregion
    }

    public static async Task UncheckedAsync(IDistributedLock one, CancellationToken ct)
    {
        #region rl0004-wrong
        await using var lease = await one.TryAcquireAsync(ct);
        await WorkAsync(ct);   // runs even if the lock wasn't acquired
        #endregion
    }

    public static async Task UnfencedAsync(IDistributedLock one, DbCommand command, CancellationToken ct)
    {
        #region rl0005-wrong
        await using var lease = await one.AcquireAsync(TimeSpan.FromSeconds(5), ct);
        await command.ExecuteNonQueryAsync(ct);
        #endregion
    }

    public static void Unregistered(string[] args)
    {
        #region rl0010-wrong
        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddInMemoryLocking();   // add builder.AddRedisLocks() before this line
        var app = builder.Build();
        app.MapPost("/orders/{id}/pay", [Locked("order:{id}")] (string id) => Results.Ok(id));
        #endregion
    }

    public static IDistributedLock SpelledDifferently(WebApplication app, ILockProvider locks, DateOnly today)
    {
        #region rl0011-wrong
        app.MapPost("/days/{day}/close", [Locked("day:{day}")] (DateOnly day) => Results.Ok(day));
        var sameDay = locks.Mutex(LockName.Format($"day:{today}"));   // write {today:O}
        #endregion
        return sameDay;
    }

    public static IDistributedLock NotInterpolated(ILockProvider locks)
    {
        #region rl0012-wrong
        var orderLock = locks.Mutex("order:{id}");   // write $"order:{id}"
        #endregion
        return orderLock;
    }

    private static IResult PayAsync(string id) => Results.Ok(id);

    private static IResult ShowAsync(string id) => Results.Ok(id);

    private static IResult RegisterAsync(NewUser user) => Results.Ok(user);

    private static Task WorkAsync(CancellationToken ct) => Task.Delay(TimeSpan.Zero, ct);

    private static Task WorkAsync(FencingToken token, CancellationToken ct) => File.WriteAllTextAsync("work.txt", token.ToString(), ct);

    public sealed record NewUser(string UserName);
}

#region rl0002-request-wrong
[Locked("refund:{orderId}")]   // write {OrderId}
public sealed record Refund(string OrderId) : IRequest;
#endregion

#region rl0007-wrong
public sealed class EditOrderModel : PageModel
{
    [Locked("order:{id}")]
    public void OnPost(string id) => ViewData["paid"] = id;
}
#endregion

#region rl0009-wrong
public sealed class UnlockedReport(string path)
{
    [Locked("report")]
    public Task WriteAsync(string text, CancellationToken ct) => File.WriteAllTextAsync(path, text, ct);
}
#endregion

#region rl0009-call-wrong
public sealed class PaymentsController : ControllerBase
{
    [HttpPost("v2/orders/{id}/pay"), Locked("order:{id}")]
    public IActionResult Pay(string id) => Ok(id);

    [HttpPost("v1/orders/{id}/pay")]   // add [Locked("order:{id}")]
    public IActionResult PayOld(string id) => Pay(id);
}
#endregion

using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

#pragma warning disable CA1822 // An action is an instance method.

/// <summary>Contains the snippets for docs/web/endpoints.md and its details page.</summary>
internal static class Endpoints
{
    public static void OnAQuorum(WebApplicationBuilder builder)
    {
        #region quorum
        builder.AddRedisLocks(configure: options => options.Quorum = ["redis-a:6379", "redis-b:6379", "redis-c:6379", "redis-d:6379", "redis-e:6379"]);
        #endregion
    }

    public static void Map(WebApplication app)
    {
        #region aspnetcore-endpoints
        app.MapPost("/orders/{id}/ship", ShipAsync).RequireLock("order:{id}");

        var accounts = app.MapGroup("/accounts/{account}").RequireLock("account:{account}");
        accounts.MapPost("/transfer/{to}", TransferAsync).RequireLock("account:{account}", "account:{to}");   // Both locks or neither.
        accounts.MapGet("/", ShowAsync).DisableLocking();
        #endregion
    }

    public static void Configure(IServiceCollection services)
    {
        #region aspnetcore-options
        services.Configure<LockingOptions>(locking => locking.OnRejected = async (rejected, ct) =>
            await rejected.HttpContext.Response.WriteAsJsonAsync(new { error = $"{rejected.Reason}" }, ct));
        #endregion
    }

    private static IResult ShipAsync(string id) => Results.Ok(id);

    private static IResult TransferAsync(string account, string to) => Results.Ok((account, to));

    private static IResult ShowAsync(string account) => Results.Ok(account);

    #region aspnetcore-controller
    [ApiController]
    [Route("orders/{id}")]
    [Locked("order:{id}")]
    public sealed class OrdersController : ControllerBase
    {
        [HttpPost("cancel")]
        public IActionResult Cancel(int id, ILockLease lease) => Ok(new { id, token = lease.FencingToken });

        [HttpGet]
        [DisableLocking]
        public IActionResult Get(int id) => Ok(id);
    }
    #endregion
}

using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>An application whose endpoints return a new value from each run, and bind the <c>X-Branch</c> header.</summary>
internal static class CallerApp
{
    /// <summary>The start of a header that signs in a user. The claims follow, as in <c>sub=ann;tid=north</c>.</summary>
    public const string SignIn = "Authorization: Claims ";

    public static Task<TestApp> StartAsync(Action<IdempotencyOptions>? idempotency = null) => IdempotentApp.StartAsync(
        app =>
        {
            app.Use(AuthenticateAsync);
            app.MapPost("/orders", [Idempotent] ([FromHeader(Name = "X-Branch")] string? branch) => $"{Guid.NewGuid()}");
            app.MapControllers().RequireIdempotency();
        },
        idempotency,
        services => OneController.Add<BranchController>(services));

    /// <summary>Sends a request with these headers, each written as "name: value".</summary>
    public static Task<HttpResponseMessage> OrderAsync(this TestApp app, string key, IEnumerable<string> headers, string path = "orders")
    {
        var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { { IdempotentApp.Header, key } } };
        foreach (var header in headers.Select(header => header.Split(": ")))
            request.Headers.TryAddWithoutValidation(header[0], header[1]).ShouldBeTrue();
        return app.Http.SendAsync(request);
    }

    private static Task AuthenticateAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Headers.Authorization.ToString().Split(' ') is ["Claims", var text])
        {
            var claims = text.Split(';').Select(claim => claim.Split('=')).Select(claim => new Claim(claim[0], claim[1]));
            context.User = new ClaimsPrincipal(new ClaimsIdentity(claims, authenticationType: "test"));
        }

        return next(context);
    }

    [Route("branch-orders")]
    public sealed class BranchController : ControllerBase
    {
        [HttpPost]
        public IActionResult Order(BranchModel model) => Ok($"{model.Branch} {Guid.NewGuid()}");
    }

    public sealed class BranchModel
    {
        [FromHeader(Name = "X-Branch")]
        public string? Branch { get; set; }
    }
}

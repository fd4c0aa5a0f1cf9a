using System.Net;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Limits;

/// <summary>Adds the limits for requests.</summary>
internal static class LimitServices
{
    /// <summary>The largest body: 16 KB, about twenty times as much as a request for a lock needs.</summary>
    public const long MaxBodySize = BodyMemory.Small;

    /// <summary>How much of a request Kestrel reads ahead. With its default of 1 MB, a body that waits would be in memory.</summary>
    public const long MaxBufferSize = 64 * 1024;

    /// <summary>The first request of the dashboard. It shows the form for a key after a 401, but not after a 429.</summary>
    public const string SignInPath = "/v1/service";

    private static readonly TimeSpan Replenishment = TimeSpan.FromMilliseconds(100);

    public static void AddLimits(this IServiceCollection services)
    {
        services.AddSingleton<WaiterLimit>();
        services.AddSingleton<SlowClients>();
        services.AddSingleton(provider => new BodyMemory(provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<SlowClients>()));
        services.AddHostedService<MemoryReturn>();
        services.AddRateLimiter(limiter =>
        {
            limiter.RejectionStatusCode = StatusCodes.Status429TooManyRequests;
            limiter.OnRejected = (rejected, _) =>
            {
                ServiceProblems.SetRetryAfter(rejected.HttpContext, ServiceProblems.UsualPause);
                return ValueTask.CompletedTask;
            };
        });
        services.AddOptions<RateLimiterOptions>().Configure<IOptions<ServiceOptions>>((limiter, service) =>
        {
            var perSecond = service.Value.RequestsPerSecond;
            limiter.GlobalLimiter = PartitionedRateLimiter.Create<HttpContext, (string? Key, IPAddress? Address)>(context => PartitionOf(context, perSecond));
        });
    }

    /// <summary>Each API key has its own limit. Callers without a key share one per address, which is much lower, because they are refused anyway.</summary>
    private static RateLimitPartition<(string? Key, IPAddress? Address)> PartitionOf(HttpContext context, int perSecond)
    {
        if (context.User.Identity is { IsAuthenticated: true, Name: { } key })
            return RateLimitPartition.GetTokenBucketLimiter<(string?, IPAddress?)>((key, null), _ => Bucket(perSecond));
        return context.Request.Path.Equals(SignInPath, StringComparison.OrdinalIgnoreCase)
            ? RateLimitPartition.GetNoLimiter<(string?, IPAddress?)>((null, null))
            : RateLimitPartition.GetTokenBucketLimiter<(string?, IPAddress?)>((null, context.Connection.RemoteIpAddress), _ => Bucket(Math.Max(10, perSecond / 100)));
    }

    private static TokenBucketRateLimiterOptions Bucket(int perSecond) => new()
    {
        TokenLimit = perSecond,
        TokensPerPeriod = Math.Max(1, perSecond / 10),
        ReplenishmentPeriod = Replenishment,
    };
}

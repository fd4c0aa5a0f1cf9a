using System.Net;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Limits;

/// <summary>Registers the rate, memory and waiter limits for requests.</summary>
internal static class LimitServices
{
    /// <summary>The default maximum body size. 16 KB is about twenty times the size of an acquire request.</summary>
    public const long MaxBodySize = BodyMemory.SmallBodySize;

    /// <summary>The maximum number of bytes that Kestrel reads ahead. It's small so that the body of a queued request remains in the socket.</summary>
    public const long MaxBufferSize = 64 * 1024;

    /// <summary>
    /// The path of the dashboard's first request. It's exempt from the anonymous rate limit, because the sign-in form appears only after a 401.
    /// </summary>
    public const string SignInPath = "/v1/service";

    // Unauthenticated callers get 1% of the rate of an API key, but no less than the minimum.
    private const int UnauthenticatedRateDivisor = 100;
    private const int MinUnauthenticatedRate = 10;

    private const int ReplenishmentsPerSecond = 10;

    public static void AddLimits(this IServiceCollection services)
    {
        services.AddSingleton<WaiterLimit>();
        services.AddSingleton<SlowClients>();
        services.AddSingleton(provider => new BodyMemory(provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<SlowClients>()));
        services.AddHostedService<IdleMemoryTrimmer>();
        services.AddRateLimiter(limiter =>
        {
            limiter.RejectionStatusCode = StatusCodes.Status429TooManyRequests;
            limiter.OnRejected = (rejected, _) =>
            {
                ServiceProblems.SetRetryAfter(rejected.HttpContext, ServiceProblems.DefaultRetryAfter);
                return ValueTask.CompletedTask;
            };
        });
        services.AddOptions<RateLimiterOptions>().Configure<IOptions<ServiceOptions>>((limiter, service) =>
        {
            var perSecond = service.Value.RequestsPerSecond;
            limiter.GlobalLimiter = PartitionedRateLimiter.Create<HttpContext, PartitionKey>(context => GetPartition(context, perSecond));
        });
    }

    /// <summary>
    /// Returns the rate limit partition of a request. Each API key has a separate limit. Unauthenticated callers share a much lower limit for each IP
    /// address, because they're denied anyway.
    /// </summary>
    private static RateLimitPartition<PartitionKey> GetPartition(HttpContext context, int perSecond)
    {
        if (context.User.Identity is { IsAuthenticated: true, Name: { } keyName })
            return RateLimitPartition.GetTokenBucketLimiter(new PartitionKey(keyName, Address: null), _ => CreateBucketOptions(perSecond));
        if (context.Request.Path.Equals(SignInPath, StringComparison.OrdinalIgnoreCase))
            return RateLimitPartition.GetNoLimiter(new PartitionKey(ApiKeyName: null, Address: null));

        var addressKey = new PartitionKey(ApiKeyName: null, context.Connection.RemoteIpAddress);
        var unauthenticatedRate = Math.Max(MinUnauthenticatedRate, perSecond / UnauthenticatedRateDivisor);
        return RateLimitPartition.GetTokenBucketLimiter(addressKey, _ => CreateBucketOptions(unauthenticatedRate));
    }

    /// <summary>Creates the options of a token bucket that sustains the specified rate, and allows a burst of one second.</summary>
    internal static TokenBucketRateLimiterOptions CreateBucketOptions(int perSecond)
    {
        // The integer division rounds the number of tokens, so compute the period from the rounded number to preserve the requested rate.
        var tokensPerPeriod = Math.Max(1, perSecond / ReplenishmentsPerSecond);
        return new TokenBucketRateLimiterOptions
        {
            TokenLimit = perSecond,
            TokensPerPeriod = tokensPerPeriod,
            ReplenishmentPeriod = TimeSpan.FromSeconds(tokensPerPeriod) / perSecond,
        };
    }

    /// <summary>Identifies the callers that share a rate limit: by their API key if they're authenticated, and otherwise by their address.</summary>
    private readonly record struct PartitionKey(string? ApiKeyName, IPAddress? Address);
}

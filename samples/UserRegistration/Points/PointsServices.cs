using UserRegistration.Storage;

namespace UserRegistration.Points;

public static class PointsServices
{
    /// <summary>Uses the points service if <c>Points:BaseUrl</c> is set, and otherwise stores points in this API.</summary>
    public static void AddPoints(this IHostApplicationBuilder builder, bool onRedis)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddTransient<PointsDelivery>();
        builder.Services.AddHostedService<PointsSender>();

        if (builder.Configuration["Points:BaseUrl"] is { Length: > 0 } pointsService)
        {
            var pointsClient = builder.Services.AddHttpClient<IPoints, PointsServiceClient>(client =>
            {
                client.BaseAddress = new Uri(pointsService);
                client.Timeout = TimeSpan.FromSeconds(5);
            });

            // The points service is internal, so a proxy from HTTP_PROXY can't reach it.
            pointsClient.ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler { UseProxy = false });
            return;
        }

        builder.Services.AddSingleton<IPoints, LocalPoints>();
        if (onRedis)
            builder.Services.AddSingleton<IPointsLedger, RedisPointsLedger>();
        else
            builder.Services.AddSingleton<IPointsLedger, MemoryPointsLedger>();
    }
}

using RedisLocking;
using UserRegistration.Demonstration;
using UserRegistration.Points;
using UserRegistration.Storage;
using UserRegistration.Users;

namespace UserRegistration;

public static class RegistrationServices
{
    /// <summary>Adds the sample's services. Locks use Redis if <c>ConnectionStrings:Redis</c> is set, and are otherwise in memory.</summary>
    public static async Task AddRegistrationAsync(this IHostApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<RegisterUser>());
        builder.AddRedisLocks(configure: options => options.KeyPrefix = builder.KeySpace().AddPrefix("locks"));
        services.Configure<LockingOptions>(locking => locking.OnRejected = (rejected, _) => Problems.CustomizeRejection(rejected));
        services.AddHealthChecks().AddLocking();
        services.AddProblemDetails();
        services.AddExceptionHandler<OutageHandler>();
        services.AddSingleton(TimeProvider.System);
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = false); // Otherwise, invalid JSON causes a 500 in Development.

        var onRedis = await builder.AddRedisIfConfiguredAsync();
        if (!onRedis)
            services.AddInMemoryLocking();

        builder.AddUsers(onRedis);
        builder.AddPoints(onRedis); // Must follow AddUsers, because PointsSender reads the tables that are created there.
        builder.AddDemonstration();
    }
}

using LayeredShop.Application;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace LayeredShop.Infrastructure;

public static class InfrastructureServiceCollectionExtensions
{
    #region layered-infrastructure
    public static IServiceCollection AddInfrastructure(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<RegisterUser>());
        services.AddDbContext<ShopDb>(options => options.UseNpgsql(configuration.GetConnectionString("Shop")));
        services.AddScoped<IUserRepository, UserRepository>();
        services.AddRedisLocks();
        services.AddFence<ShopDb>();
        return services;
    }
    #endregion
}

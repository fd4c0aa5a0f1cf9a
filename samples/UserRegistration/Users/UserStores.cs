using Npgsql;
using RedisLocking;

namespace UserRegistration.Users;

public static class UserStores
{
    /// <summary>Stores users in PostgreSQL if <c>ConnectionStrings:Users</c> is set, and otherwise in Redis or in memory, like the locks.</summary>
    public static void AddUsers(this IHostApplicationBuilder builder, bool onRedis)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.Configuration.GetConnectionString("Users") is { Length: > 0 } connectionString)
        {
            builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(connectionString));
            builder.Services.AddSingleton(new SqlFence());
            builder.Services.AddSingleton(provider => new SqlAnswerStore(provider.GetRequiredService<NpgsqlDataSource>()));
            builder.Services.AddSingleton<IAnswerStore>(provider => provider.GetRequiredService<SqlAnswerStore>());
            builder.Services.AddHttpContextAccessor();
            builder.Services.AddSingleton<RegistrationResponses>();
            builder.Services.AddHostedService<PostgresTables>();
            builder.Services.AddSingleton<IUserStore, PostgresUserStore>();
        }
        else if (onRedis)
        {
            builder.Services.AddSingleton<IUserStore, RedisUserStore>();
        }
        else
        {
            builder.Services.AddSingleton<IUserStore, MemoryUserStore>();
        }
    }
}

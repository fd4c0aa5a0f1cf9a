using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Sqlite.Diagnostics.Internal;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EfCoreSuites.Stores;

/// <summary>Provides the services and options with which some fixtures build their model.</summary>
internal sealed class SqliteTestHelpers(SqliteStoreFactory factory) : RelationalTestHelpers
{
    public override LoggingDefinitions LoggingDefinitions { get; } = new SqliteLoggingDefinitions();

    public override IServiceCollection AddProviderServices(IServiceCollection services) => factory.AddProviderServices(services);

    public override DbContextOptionsBuilder UseProviderOptions(DbContextOptionsBuilder optionsBuilder) =>
        factory.Configure(optionsBuilder.UseSqlite("Data Source=:memory:"));
}

using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

internal static class TestOptionsExtensions
{
    /// <summary>Suppresses the error that EF Core raises when a process builds services for more than twenty option sets, as these tests do in total.</summary>
    public static TBuilder IgnoreManyProviders<TBuilder>(this TBuilder options)
        where TBuilder : DbContextOptionsBuilder
    {
        options.ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));
        return options;
    }
}

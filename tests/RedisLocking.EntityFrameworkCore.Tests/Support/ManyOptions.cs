using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

internal static class ManyOptions
{
    /// <summary>EF throws when a process builds its services for more than twenty kinds of options, as these tests do together.</summary>
    public static TBuilder AmongMany<TBuilder>(this TBuilder options)
        where TBuilder : DbContextOptionsBuilder
    {
        options.ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));
        return options;
    }
}

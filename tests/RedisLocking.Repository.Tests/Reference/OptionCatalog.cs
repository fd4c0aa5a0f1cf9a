using System.Reflection;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking.Repository.Tests.Compatibility;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Finds the options types of the library packages, and their defaults.</summary>
internal static class OptionCatalog
{
    private static readonly string[] Suffixes = ["Options", "Policy", "Policies"];

    public static IReadOnlyList<Type> Types { get; } =
    [
        .. ProductMetadata.Assemblies.Where(assembly => assembly.EntryPoint is null)
            .SelectMany(assembly => assembly.ExportedTypes)
            .Where(type => Suffixes.Any(suffix => type.Name.EndsWith(suffix, StringComparison.Ordinal)) && GetOptions(type).Any())
            .Concat([typeof(LockedAttribute), typeof(IdempotentAttribute)])
            .OrderBy(type => type.Name, StringComparer.Ordinal),
    ];

    public static IEnumerable<PropertyInfo> GetOptions(Type type) => type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
        .Where(property => property.SetMethod is { IsPublic: true } || property.PropertyType == typeof(JsonSerializerOptions));

    /// <summary>Returns the instance that an application gets from <c>AddRedisLocks</c> and <c>AddFence</c>.</summary>
    public static object GetDefaults(Type type)
    {
        DbContextFencingOptions? fencing = null;
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["ConnectionStrings:Redis"] = "localhost"; // The host isn't started, so it doesn't connect.
        builder.AddRedisLocks();
        builder.AddFence<DbContext>(options => fencing = options);
        using var host = builder.Build();

        return Activator.CreateInstance(type) switch
        {
            DbContextFencingOptions => fencing!,
            DeadlockOptions => Resolve<RedisLockOptions>().Deadlocks,
            IdempotencyPolicy => Resolve<IdempotencyOptions>().DefaultPolicy,
            LockPolicy => Resolve<LockPolicies>().For(new LockedAttribute("name")),
            RedisLockOptions => ClearHostValues(Resolve<RedisLockOptions>()),
            _ => ((IOptions<object>)host.Services.GetRequiredService(typeof(IOptions<>).MakeGenericType(type))).Value,
        };

        T Resolve<T>()
            where T : class => host.Services.GetRequiredService<IOptions<T>>().Value;
    }

    // These values come from the configuration and the environment of the host above, so they aren't defaults.
    private static RedisLockOptions ClearHostValues(RedisLockOptions options)
    {
        options.ConnectionString = null;
        options.DevelopmentHelp = null;
        return options;
    }
}

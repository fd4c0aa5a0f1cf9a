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

    /// <summary>Returns the instance that an application gets from <c>AddRedisLocks</c> and <c>AddFence</c>, and one that it creates with <c>new</c>.</summary>
    public static (object Registered, object Created) GetDefaults(Type type)
    {
        DbContextFencingOptions? fencing = null;
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["ConnectionStrings:Redis"] = "localhost"; // The host isn't started, so it doesn't connect.
        builder.AddRedisLocks();
        builder.AddFence<DbContext>(options => fencing = options);
        using var host = builder.Build();

        var created = Activator.CreateInstance(type)!;
        return created switch
        {
            DbContextFencingOptions => (fencing!, created),
            DeadlockOptions => (Resolve<RedisLockOptions>().Deadlocks, created),
            IdempotencyPolicy => (Resolve<IdempotencyOptions>().DefaultPolicy, created),
            LockPolicy policy => (GetEffectivePolicy(Resolve<LockPolicies>().Default), GetEffectivePolicy(policy)),
            RedisLockOptions => (ClearHostValues(Resolve<RedisLockOptions>()), created),
            _ => (((IOptions<object>)host.Services.GetRequiredService(typeof(IOptions<>).MakeGenericType(type))).Value, created),
        };

        T Resolve<T>()
            where T : class => host.Services.GetRequiredService<IOptions<T>>().Value;

        LockPolicy GetEffectivePolicy(LockPolicy policy)
        {
            var policies = Resolve<LockPolicies>();
            policies.Default = policy;
            return policies.For(new LockedAttribute("name"));
        }
    }

    // These values come from the configuration and the environment of the host above, so they aren't defaults.
    private static RedisLockOptions ClearHostValues(RedisLockOptions options)
    {
        options.ConnectionString = null;
        options.DevelopmentHelp = null;
        return options;
    }
}

using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Jobs;
using RedisLocking.Optimistic;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that the documented option tables list every option with its default value and range.</summary>
[Tier.Unit]
public sealed class OptionTests
{
    /// <summary>Maps each documented options type to its validator, or to null if it's validated only when used.</summary>
    private static readonly Dictionary<Type, Action<object>?> Documented = new()
    {
        [typeof(RedisLockOptions)] = Validate<RedisLockOptions>((services, options) => services.AddRedisLocking(other => Copy(options, other))),
        [typeof(InMemoryLockOptions)] = Validate<InMemoryLockOptions>((services, options) => services.AddInMemoryLocking(other => Copy(options, other))),
        [typeof(RedisStoreOptions)] = Validate<RedisStoreOptions>((services, options) => services.AddRedisOptimisticStore(other => Copy(options, other))),
        [typeof(DeadlockOptions)] = Validate<InMemoryLockOptions>((services, options) => services.AddInMemoryLocking(other => Copy(options, other.Deadlocks))),
        [typeof(LeaseOptions)] = _ => { }, // The property setters validate the values.
        [typeof(LockPolicy)] = _ => { },
        [typeof(IdempotencyPolicy)] = _ => { },
        [typeof(DbContextFencingOptions)] = _ => { },
        [typeof(FencingCleanupOptions)] = _ => { },
        [typeof(StmOptions)] = null,
        [typeof(LockedAttribute)] = null,
        [typeof(LockingOptions)] = null,
        [typeof(LeaderElectionOptions)] = null,
        [typeof(CronJobOptions)] = null,
    };

    public static TheoryData<Type> Types => [.. Documented.Keys];

    [Theory]
    [MemberData(nameof(Types))]
    public void Option_table_lists_every_option(Type options) =>
        GetTable(options).Rows.Select(GetOptionName).Order(StringComparer.Ordinal)
            .ShouldBe(GetOptionProperties(options).Select(property => property.Name).Order(StringComparer.Ordinal));

    [Theory]
    [MemberData(nameof(Types))]
    public void Option_table_has_the_correct_defaults(Type options)
    {
        if (options == typeof(LockedAttribute))
            return; // Its defaults come from the policy.

        var instance = Activator.CreateInstance(options)!;
        foreach (var row in GetTable(options).Rows)
        {
            var value = options.GetProperty(GetOptionName(row))!.GetValue(instance);
            if (Format(value) is { } text)
                row[1].ShouldBe(text, $"the default of {options.Name}.{GetOptionName(row)}");
            else
                row[1].Any(char.IsDigit).ShouldBeFalse($"{options.Name}.{GetOptionName(row)} has no value by default, and not {row[1]}");
        }
    }

    [Fact]
    public void Documented_option_ranges_match_the_validation()
    {
        var compared = 0;
        foreach (var (type, check) in Documented.Where(documented => documented.Value is not null))
        {
            var table = GetTable(type);
            var column = table.Header.ToList().IndexOf("allowed");
            foreach (var row in table.Rows.Where(_ => column > 0))
            {
                if (row[column].Split(" to ") is not [var min, var max]
                    || ParseValue(type, GetOptionName(row), min) is not { } low
                    || ParseValue(type, GetOptionName(row), max) is not { } high)
                    continue;
                var below = Step(low, -1);
                var above = Step(high, 1);
                Accepts(type, GetOptionName(row), low, check!).ShouldBeTrue($"{type.Name}.{GetOptionName(row)} = {low}");
                Accepts(type, GetOptionName(row), high, check!).ShouldBeTrue($"{type.Name}.{GetOptionName(row)} = {high}");
                Accepts(type, GetOptionName(row), below, check!).ShouldBeFalse($"{type.Name}.{GetOptionName(row)} = {below}");
                Accepts(type, GetOptionName(row), above, check!).ShouldBeFalse($"{type.Name}.{GetOptionName(row)} = {above}");
                compared++;
            }
        }

        compared.ShouldBeGreaterThanOrEqualTo(7);
    }

    private static MarkdownTable GetTable(Type options) => RepositoryFiles.Find("docs", "*.md")
        .SelectMany(MarkdownTable.FindIn).Where(table => table.Header[0] == $"`{options.Name}`")
        .ShouldHaveSingleItem($"no page, or more than one, has a table of {options.Name}");

    private static string GetOptionName(IReadOnlyList<string> row) => MarkdownTable.GetCodeSpans(row[0]).ShouldHaveSingleItem();

    private static IEnumerable<PropertyInfo> GetOptionProperties(Type options) => options.GetProperties(BindingFlags.Public | BindingFlags.Instance)
        .Where(property => property.SetMethod is { IsPublic: true } || property.PropertyType == typeof(JsonSerializerOptions));

    /// <summary>Formats a default value as the pages do. Returns null if the default is described in words.</summary>
    private static string? Format(object? value) => value switch
    {
        null or JsonSerializerOptions or DeadlockOptions => null,
        string text => text == Environment.MachineName ? null : $"`{text}`",
        TimeSpan time => Format(time),
        Enum member => $"`{member}`",
        int number => number.ToString("N0", CultureInfo.InvariantCulture),
        bool isSet => isSet ? "yes" : "no",
        IEnumerable or Delegate => null,
        _ => throw new NotSupportedException($"No table format is defined for {value.GetType().Name}."),
    };

    private static string Format(TimeSpan time) => time.TotalMilliseconds switch
    {
        0 => "0",
        < 1000 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds} ms"),
        > 86_400_000 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalDays} days"),
        >= 3_600_000 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalHours} h"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds} s"),
    };

    private static object? ParseValue(Type options, string property, string text)
    {
        var type = options.GetProperty(property)!.PropertyType;
        if (type == typeof(int))
            return int.Parse(text, NumberStyles.Number, CultureInfo.InvariantCulture);
        if (type != typeof(TimeSpan) && type != typeof(TimeSpan?))
            return null;
        return text.Split(' ') switch
        {
            ["0"] => TimeSpan.Zero,
            [var number, var unit] => double.Parse(number, CultureInfo.InvariantCulture) * unit switch
            {
                "ms" => TimeSpan.FromMilliseconds(1),
                "s" => TimeSpan.FromSeconds(1),
                "min" => TimeSpan.FromMinutes(1),
                "h" => TimeSpan.FromHours(1),
                "days" => TimeSpan.FromDays(1),
                _ => throw new FormatException($"{text} has an unknown unit."),
            },
            _ => throw new FormatException($"{text} is not a valid duration."),
        };
    }

    private static object Step(object value, int steps) => value is int number ? number + steps : (TimeSpan)value + TimeSpan.FromMilliseconds(steps);

    private static bool Accepts(Type type, string property, object value, Action<object> check)
    {
        var options = Activator.CreateInstance(type)!;
        if (options is RedisLockOptions locks)
            (locks.ConnectionString, locks.Ttl) = ("localhost:6379", LeaseOptions.MinTtl); // Nothing connects; RestartHoldOff may not be shorter than the TTL.
        try
        {
            type.GetProperty(property)!.SetValue(options, value);
            check(options);
            return true;
        }
        catch (Exception exception) when (exception is OptionsValidationException or TargetInvocationException { InnerException: ArgumentException })
        {
            return false;
        }
    }

    private static Action<object> Validate<TOptions>(Action<IServiceCollection, object> add)
        where TOptions : class =>
        options =>
        {
            var services = new ServiceCollection();
            add(services, options);
            using var provider = services.BuildServiceProvider();
            _ = provider.GetRequiredService<IOptions<TOptions>>().Value;
        };

    private static void Copy(object from, object to)
    {
        foreach (var property in GetOptionProperties(from.GetType()).Where(property => property.CanWrite))
            property.SetValue(to, property.GetValue(from));
    }
}

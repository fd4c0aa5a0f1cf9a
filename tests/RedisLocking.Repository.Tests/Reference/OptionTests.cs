using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Verifies that the options reference is current, and that its ranges match the validation.</summary>
[Tier.Unit]
public sealed partial class OptionTests
{
    /// <summary>Maps an options type to its validator. Types that are validated only when they're used aren't included.</summary>
    private static readonly Dictionary<Type, Action<object>> Validators = new()
    {
        [typeof(RedisLockOptions)] = CreateValidator<RedisLockOptions>(
            (services, options) => services.AddRedisLocks(configure: other => Copy(options, other))),
        [typeof(InMemoryLockOptions)] = CreateValidator<InMemoryLockOptions>((services, options) => services.AddInMemoryLocking(other => Copy(options, other))),
        [typeof(RedisStoreOptions)] = CreateValidator<RedisStoreOptions>(
            (services, options) => services.AddRedisOptimisticStore(other => Copy(options, other))),
        [typeof(DeadlockOptions)] = CreateValidator<InMemoryLockOptions>(
            (services, options) => services.AddInMemoryLocking(other => Copy(options, other.Deadlocks))),
        [typeof(LeaseOptions)] = _ => { }, // The property setters validate the values.
        [typeof(LockPolicy)] = _ => { },
        [typeof(IdempotencyPolicy)] = _ => { },
        [typeof(DbContextFencingOptions)] = _ => { },
        [typeof(FencingCleanupOptions)] = _ => { },
    };

    [Fact]
    public void Options_reference_is_current() => GeneratedPage.AssertIsCurrent(OptionsPage.Path, OptionsPage.Generate());

    [Fact]
    public void Documented_option_ranges_match_the_validation()
    {
        var ranges = FindDocumentedRanges().ToList();

        ranges.Count.ShouldBeGreaterThanOrEqualTo(20);
        foreach (var (option, min, max) in ranges)
        {
            AssertLimit(option, min, outside: AddSmallestUnits(min, -1));
            AssertLimit(option, max, outside: AddSmallestUnits(max, 1));
        }
    }

    private static IEnumerable<(PropertyInfo Option, object Min, object Max)> FindDocumentedRanges() =>
        from type in Validators.Keys
        from option in OptionCatalog.GetOptions(type)
        let valueType = Nullable.GetUnderlyingType(option.PropertyType) ?? option.PropertyType
        where valueType == typeof(int) || valueType == typeof(TimeSpan)
        let range = Range().Match(XmlComments.Read(option, "value"))
        where range.Success
        let maxUnit = range.Groups["maxUnit"].Value
        let minUnit = range.Groups["minUnit"].Success ? range.Groups["minUnit"].Value : maxUnit
        select (Option: option, Min: Parse(range.Groups["min"].Value, minUnit), Max: Parse(range.Groups["max"].Value, maxUnit));

    private static void AssertLimit(PropertyInfo option, object limit, object outside)
    {
        var type = option.DeclaringType!;
        Accepts(type, option.Name, limit, Validators[type]).ShouldBeTrue($"{type.Name}.{option.Name} = {limit}");

        // A default outside the range turns a feature off, as 0 does for LockPolicy.Permits.
        var isDefault = outside.Equals(option.GetValue(Activator.CreateInstance(type)));
        Accepts(type, option.Name, outside, Validators[type]).ShouldBe(isDefault, $"{type.Name}.{option.Name} = {outside}");
    }

    private static object Parse(string digits, string unit)
    {
        var number = digits == "zero" ? 0 : int.Parse(digits, NumberStyles.Number, CultureInfo.InvariantCulture);
        return unit switch
        {
            "" or "byte" => number,
            "GB" => number * 1024 * 1024 * 1024,
            "ms" => TimeSpan.FromMilliseconds(number),
            "s" or "second" => TimeSpan.FromSeconds(number),
            "minute" => TimeSpan.FromMinutes(number),
            "h" or "hours" => TimeSpan.FromHours(number),
            "days" => TimeSpan.FromDays(number),
            _ => throw new FormatException($"The unit '{unit}' is unknown."),
        };
    }

    private static object AddSmallestUnits(object value, int steps) =>
        value is int number ? number + steps : (TimeSpan)value + TimeSpan.FromMilliseconds(steps);

    private static bool Accepts(Type type, string property, object value, Action<object> validate)
    {
        var options = Activator.CreateInstance(type)!;
        if (options is RedisLockOptions locks)
        {
            locks.ConnectionString = "localhost:6379"; // Validation requires a value, but doesn't connect.
            locks.Ttl = LeaseOptions.MinTtl; // RestartHoldOff can't be shorter than the TTL, so its minimum is valid only with this TTL.
        }

        try
        {
            type.GetProperty(property)!.SetValue(options, value);
            validate(options);
            return true;
        }
        catch (Exception exception) when (exception is OptionsValidationException or TargetInvocationException { InnerException: ArgumentException })
        {
            return false;
        }
    }

    private static Action<object> CreateValidator<TOptions>(Action<IServiceCollection, object> add)
        where TOptions : class =>
        options =>
        {
            var services = new ServiceCollection();
            add(services, options);
            using var provider = services.BuildServiceProvider();
            _ = provider.GetRequiredService<IOptions<TOptions>>().Value; // Throws if the options are invalid.
        };

    private static void Copy(object from, object to)
    {
        foreach (var property in OptionCatalog.GetOptions(from.GetType()).Where(property => property.CanWrite))
            property.SetValue(to, property.GetValue(from));
    }

    // Matches, for example, "2 to 3,650 days" and "zero (strict order between processes) to 10 s".
    [GeneratedRegex(@"(?<min>zero|\d+(,\d+)*)( (?<minUnit>\w+))?( \(.*?\))? to (?<max>\d+(,\d+)*)( (?<maxUnit>\w+))?", RegexOptions.ExplicitCapture)]
    private static partial Regex Range();
}

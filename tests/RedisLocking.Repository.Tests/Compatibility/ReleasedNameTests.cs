using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Compatibility;

/// <summary>Log filters, dashboards and scripts depend on some internal names, so a rename must not change them.</summary>
[Tier.Unit]
public sealed partial class ReleasedNameTests
{
    private const string Folder = "tests/RedisLocking.Repository.Tests/Compatibility";

    private static IEnumerable<string> Literals => ProductMetadata.Assemblies.SelectMany(ProductMetadata.GetLiterals);

    [Fact]
    public void Released_log_events_keep_their_IDs_names_and_properties()
    {
        // The file has one line for each event, and another for each of its properties. The empty property produces the event's line.
        var events =
            from logEvent in LogEvent.All
            from property in Placeholder().Matches(logEvent.Message).Select(match => match.Groups[1].Value).Prepend("")
            select $"{logEvent.Assembly} {logEvent.Id} {logEvent.Name} {property}".TrimEnd();

        ReleasedNames.AssertAllExist($"{Folder}/log-events.txt", events);
    }

    [Fact]
    public void Released_metrics_spans_and_tags_keep_their_names() =>
        ReleasedNames.AssertAllExist($"{Folder}/telemetry.txt", Literals.Where(literal => TelemetryName().IsMatch(literal)));

    [Fact]
    public void Released_JSON_of_the_CLI_keeps_its_properties_and_enum_values()
    {
        var contexts = Assembly.Load("redislock").GetTypes()
            .Where(type => type.IsSubclassOf(typeof(JsonSerializerContext)))
            .Select(type => (JsonSerializerContext)type.GetProperty("Default")!.GetValue(null)!);
        var paths =
            from context in contexts
            from attribute in context.GetType().CustomAttributes
            where attribute.AttributeType == typeof(JsonSerializableAttribute)
            from path in GetJsonPaths(context, (Type)attribute.ConstructorArguments[0].Value!, "$")
            select path;

        ReleasedNames.AssertAllExist($"{Folder}/cli-json.txt", paths);
    }

    [Fact]
    public void Every_product_type_that_is_loaded_by_name_exists()
    {
        var names = Literals.Where(literal => QualifiedTypeName().IsMatch(literal)).ToList();

        names.ShouldNotBeEmpty();
        names.Where(name => Type.GetType(name) is null).ShouldBeEmpty();
    }

    // Returns a path for each leaf value, such as "$.locks[].name". An enum has one path for each of its members, such as "$.kind=Mutex".
    private static IEnumerable<string> GetJsonPaths(JsonSerializerContext context, Type type, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsEnum)
            return Enum.GetNames(type).Select(name => $"{path}={name}");

        return context.GetTypeInfo(type) switch
        {
            { Kind: JsonTypeInfoKind.Object } info => info.Properties
                .Where(property => property.Get is not null)
                .SelectMany(property => GetJsonPaths(context, property.PropertyType, $"{path}.{property.Name}")),
            { ElementType: { } element } => GetJsonPaths(context, element, $"{path}[]"),
            _ => [path],
        };
    }

    [GeneratedRegex(@"(?<!\{)\{(\w+)")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^(redislocking|lock|store)\.[a-z_.]+$")]
    private static partial Regex TelemetryName();

    [GeneratedRegex(@"^[\w.]+, RedisLocking[\w.]*$")]
    private static partial Regex QualifiedTypeName();
}

using System.Reflection;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Generates a table for each options type from its XML comments and its defaults.</summary>
internal static partial class OptionsPage
{
    public const string Path = "docs/reference/options.md";

    public static IEnumerable<string> Generate() => OptionCatalog.Types.SelectMany(type => (string[])[$"## {type.Name}", CreateTable(type)]);

    private static string CreateTable(Type type)
    {
        var options = OptionCatalog.GetOptions(type);

        // An attribute has no defaults of its own: the policy applies to the properties that aren't set.
        if (type.IsSubclassOf(typeof(Attribute)))
            return GeneratedPage.Table(["Property", "Type", "Description"], options.Select(CreateAttributeRow));

        var (registered, created) = OptionCatalog.GetDefaults(type);
        return GeneratedPage.Table(["Option", "Type", "Default", "Description"], options.Select(option => CreateRow(option, registered, created)));
    }

    private static string[] CreateAttributeRow(PropertyInfo option) => [$"`{option.Name}`", FormatType(option), Describe(option, PlainDefault())];

    private static string[] CreateRow(PropertyInfo option, object registered, object created)
    {
        var registeredDefault = FormatDefault(option, registered);
        var createdDefault = FormatDefault(option, created);
        if (registeredDefault == createdDefault)
            return [$"`{option.Name}`", FormatType(option), registeredDefault, Describe(option, PlainDefault())];

        // The comment states the default of a new instance, which would contradict the column.
        return [$"`{option.Name}`", FormatType(option), $"{registeredDefault} ({createdDefault} with `new`)", Describe(option, AnyDefault())];
    }

    private static string FormatType(PropertyInfo option)
    {
        var name = $"`{OptionValues.FormatType(option.PropertyType)}`";
        var type = Nullable.GetUnderlyingType(option.PropertyType) ?? option.PropertyType;
        return type.IsEnum ? $"{name}: {OptionValues.Format(Enum.GetNames(type))}" : name;
    }

    private static string FormatDefault(PropertyInfo option, object instance) =>
        option == typeof(LeaderElectionOptions).GetProperty(nameof(LeaderElectionOptions.Value))
            ? "The machine name"
            : OptionValues.Format(option.GetValue(instance));

    private static string Describe(PropertyInfo option, Regex omittedSentences)
    {
        var summary = Accessors().Replace(XmlComments.Read(option, "summary"), "");
        var description = $"{char.ToUpperInvariant(summary[0])}{summary[1..]} {XmlComments.Read(option, "value")}".TrimEnd();
        return $"{omittedSentences.Replace(description, "")} {XmlComments.Read(option, "remarks")}".TrimEnd();
    }

    [GeneratedRegex("^Gets (or sets )?(a value (indicating|that indicates) )?", RegexOptions.ExplicitCapture)]
    private static partial Regex Accessors();

    // Matches a sentence that only repeats the default, such as "The default is 30 s." A sentence with a clause that explains it doesn't match.
    [GeneratedRegex(@" (The default is|Default:) ((?!, |\. ).)*\.(?= |$)", RegexOptions.ExplicitCapture)]
    private static partial Regex PlainDefault();

    [GeneratedRegex(@" (The default is|Default:) .*?\.(?= |$)", RegexOptions.ExplicitCapture)]
    private static partial Regex AnyDefault();
}

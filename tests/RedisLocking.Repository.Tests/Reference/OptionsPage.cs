using System.Reflection;
using System.Text.RegularExpressions;
using RedisLocking.Jobs;
using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Generates a table for each options type from its XML comments and its defaults.</summary>
internal static partial class OptionsPage
{
    public const string Path = "docs/reference/options.md";

    /// <summary>The most used types, which precede the others.</summary>
    private static readonly Type[] FirstTypes = [typeof(RedisLockOptions), typeof(LeaseOptions), typeof(LockedAttribute), typeof(LockPolicy)];

    /// <summary>Maps a type to the type whose table describes the options that both have.</summary>
    private static readonly Dictionary<Type, Type> RelatedTypes = new()
    {
        [typeof(IdempotentAttribute)] = typeof(IdempotencyPolicy),
        [typeof(InMemoryLockOptions)] = typeof(RedisLockOptions),
        [typeof(InMemoryStoreOptions)] = typeof(RedisStoreOptions),
        [typeof(JobOptions)] = typeof(CronJobOptions),
        [typeof(LeaderElectionOptions)] = typeof(CronJobOptions),
        [typeof(LockedAttribute)] = typeof(LockPolicy),
        [typeof(LockPolicy)] = typeof(LeaseOptions),
        [typeof(RedisStoreOptions)] = typeof(RedisLockOptions),
    };

    // An attribute has no defaults, because the policy applies to the properties that aren't set.
    private static readonly Dictionary<Type, object> Defaults =
        OptionCatalog.Types.Where(type => !IsAttribute(type)).ToDictionary(type => type, OptionCatalog.GetDefaults);

    public static IEnumerable<string> Generate() => FirstTypes.Union(OptionCatalog.Types).SelectMany(GenerateSection);

    private static List<string> GenerateSection(Type type)
    {
        var options = OptionCatalog.GetOptions(type).ToList();
        var sharedOptions = options.FindAll(IsShared);
        var otherOptions = options.FindAll(option => !IsShared(option));

        List<string> blocks = [$"## {type.Name}"];
        if (otherOptions.Count > 0)
            blocks.Add(CreateTable(type, otherOptions));
        if (sharedOptions.Count > 0)
            blocks.Add(CreateLink(RelatedTypes[type], sharedOptions));
        return blocks;
    }

    private static bool IsAttribute(Type type) => type.IsSubclassOf(typeof(Attribute));

    private static bool IsShared(PropertyInfo option)
    {
        var type = option.DeclaringType!;
        if (!RelatedTypes.TryGetValue(type, out var relatedType))
            return false;

        // An attribute can't have a TimeSpan property, so WaitMilliseconds corresponds to Wait.
        var name = option.Name.Replace("Milliseconds", "", StringComparison.Ordinal);
        if (relatedType.GetProperty(name) is not { } relatedOption)
            return false;

        return IsAttribute(type) || FormatDefault(option) == FormatDefault(relatedOption);
    }

    private static string CreateLink(Type relatedType, List<PropertyInfo> options)
    {
        var names = OptionValues.Format(options.Select(option => option.Name));
        var anchor = relatedType.Name.ToLowerInvariant();
        return $"For {names}, see [`{relatedType.Name}`](#{anchor}).";
    }

    private static string CreateTable(Type type, List<PropertyInfo> options) => IsAttribute(type)
        ? GeneratedPage.Table(["Property", "Type", "Description"], options.Select(CreateAttributeRow))
        : GeneratedPage.Table(["Option", "Type", "Default", "Description"], options.Select(CreateRow));

    private static string[] CreateAttributeRow(PropertyInfo option) => [$"`{option.Name}`", FormatType(option), Describe(option, PlainDefault())];

    private static string[] CreateRow(PropertyInfo option)
    {
        // A policy that the application creates has stricter defaults than the default policy.
        var registeredDefault = FormatDefault(option);
        var createdDefault = option.DeclaringType == typeof(IdempotencyPolicy) ? FormatDefault(option, new IdempotencyPolicy()) : registeredDefault;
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

    private static string FormatDefault(PropertyInfo option) => FormatDefault(option, Defaults[option.DeclaringType!]);

    private static string FormatDefault(PropertyInfo option, object instance) =>
        option == typeof(LeaderElectionOptions).GetProperty(nameof(LeaderElectionOptions.Value))
            ? "The machine name"
            : OptionValues.Format(option.GetValue(instance));

    private static string Describe(PropertyInfo option, Regex omittedSentences)
    {
        var (firstSentence, _) = Sentences.SplitFirst(XmlComments.Read(option, "summary"));
        var summary = Accessors().Replace(firstSentence, "");
        var value = XmlComments.Read(option, "value");

        var description = $"{char.ToUpperInvariant(summary[0])}{summary[1..]} {value}".TrimEnd();
        description = omittedSentences.Replace(description, "");
        return ExplainedDefault().Replace(description, "The default ");
    }

    [GeneratedRegex("^Gets (or sets )?(a value (indicating|that indicates) )?", RegexOptions.ExplicitCapture)]
    private static partial Regex Accessors();

    // Matches a sentence that only repeats the default, such as "The default is 30 s." A sentence with a clause that explains it doesn't match.
    [GeneratedRegex(@" (The default is|Default:) ((?!, |\. ).)*\.(?= |$)", RegexOptions.ExplicitCapture)]
    private static partial Regex PlainDefault();

    [GeneratedRegex(@" (The default is|Default:) .*?\.(?= |$)", RegexOptions.ExplicitCapture)]
    private static partial Regex AnyDefault();

    // Matches the start of a sentence such as "The default is null, which uses the provider's options."
    [GeneratedRegex("(The default is|Default:) [^,]+, which ", RegexOptions.ExplicitCapture)]
    private static partial Regex ExplainedDefault();
}

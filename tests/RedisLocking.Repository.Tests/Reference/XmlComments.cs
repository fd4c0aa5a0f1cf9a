using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using RedisLocking.Repository.Tests.Compatibility;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Reads the XML documentation comments of the product as Markdown.</summary>
internal static partial class XmlComments
{
    private static readonly Dictionary<string, XElement> Members = ProductMetadata.Assemblies
        .SelectMany(assembly => XDocument.Load(Path.ChangeExtension(assembly.Location, "xml"), LoadOptions.PreserveWhitespace).Descendants("member"))
        .DistinctBy(GetId)
        .ToDictionary(GetId);

    /// <summary>Returns an element of a property's comment, such as <c>summary</c>, or an empty string if the element is missing.</summary>
    public static string Read(PropertyInfo property, string element)
    {
        var type = property.DeclaringType!;
        var nodes = Find($"P:{type.FullName}.{property.Name}", element)?.Nodes() ?? [];
        var text = string.Concat(nodes.Select(node => ToMarkdown(node, type)));
        return WhiteSpace().Replace(text, " ").Trim();
    }

    private static string GetId(XElement member) => member.Attribute("name")!.Value;

    private static XElement? Find(string id, string element)
    {
        var member = Members[id];
        if (member.Element(element) is { } declared)
            return declared;

        var inheritedId = member.Element("inheritdoc")?.Attribute("cref")?.Value;
        return inheritedId is null ? null : Find(inheritedId, element);
    }

    private static string ToMarkdown(XNode node, Type type) => node switch
    {
        XText text => text.Value,
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement { Name.LocalName: "see" } see => FormatReference(see.Attribute("cref")!.Value, type),
        _ => throw new NotSupportedException($"No Markdown format is defined for {node}."),
    };

    // An ID has a form such as "P:RedisLocking.LeaseOptions.Ttl" or "M:RedisLocking.ILockProvider.AllOf(…)".
    private static string FormatReference(string id, Type type)
    {
        var path = id[2..].Split('(', '`')[0].Split('.');
        var name = path[^1];
        if (id.StartsWith("T:", StringComparison.Ordinal))
            return $"`{name}`";

        var declaringTypeName = path[^2];
        if (declaringTypeName != type.Name)
            return $"`{declaringTypeName}.{name}`";

        // The constants of an options type are its limits, so show their values.
        return type.GetField(name) is { } limit ? OptionValues.Format(limit.GetValue(null)) : $"`{name}`";
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex WhiteSpace();
}

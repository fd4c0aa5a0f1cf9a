using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>
/// Describes how an assembly uses the types in the <c>RedisLocking</c> namespace, and which database driver APIs it references. The information is
/// read from the assembly's metadata.
/// </summary>
internal sealed class AssemblyUses
{
    private static readonly ConditionalWeakTable<Assembly, AssemblyUses?> Cache = [];

    private readonly Dictionary<EntityHandle, string> _referencedTypes;
    private readonly HashSet<string> _readTypes;

    private AssemblyUses(MetadataReader metadata)
    {
        _referencedTypes = metadata.TypeReferences
            .Where(handle => metadata.StringComparer.Equals(metadata.GetTypeReference(handle).Namespace, "RedisLocking"))
            .ToDictionary(handle => (EntityHandle)handle, handle => metadata.GetString(metadata.GetTypeReference(handle).Name));
        _readTypes = _referencedTypes.Count == 0 ? [] : FindReadTypes(metadata);
        ConnectionApis = ConnectionApiFinder.Find(metadata);
    }

    /// <summary>Gets the driver methods and classes that the assembly references and that can open a database connection.</summary>
    public IReadOnlyList<string> ConnectionApis { get; }

    /// <summary>Gets the cached result for an assembly. Returns null if its metadata isn't available, as for a dynamic assembly or under Native AOT.</summary>
    public static unsafe AssemblyUses? Get(Assembly assembly)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
            return null;

        return Cache.GetValue(
            assembly, static assembly => assembly.TryGetRawMetadata(out var bytes, out var length) ? new(new MetadataReader(bytes, length)) : null);
    }

    public bool References(string type) => _referencedTypes.ContainsValue(type);

    /// <summary>
    /// Determines whether the assembly reads a property of the type, or uses it as the only type argument of a method, as in <c>GetMetadata&lt;T&gt;()</c>.
    /// Applying an attribute does neither.
    /// </summary>
    public bool Reads(string type) => _readTypes.Contains(type);

    private HashSet<string> FindReadTypes(MetadataReader metadata)
    {
        var readTypes = GetGetterDeclaringTypes(metadata).Concat(GetTypeArguments(metadata));
        return [.. readTypes.Where(_referencedTypes.ContainsKey).Select(type => _referencedTypes[type])];
    }

    private static IEnumerable<EntityHandle> GetGetterDeclaringTypes(MetadataReader metadata) =>
        metadata.MemberReferences.Select(metadata.GetMemberReference)
            .Where(member => metadata.StringComparer.StartsWith(member.Name, "get_"))
            .Select(member => member.Parent);

    // A MethodSpec signature consists of a header, the number of type arguments, and their types (ECMA-335, II.23.2.15).
    private static IEnumerable<EntityHandle> GetTypeArguments(MetadataReader metadata)
    {
        for (var row = 1; row <= metadata.GetTableRowCount(TableIndex.MethodSpec); row++)
        {
            var specification = metadata.GetMethodSpecification(MetadataTokens.MethodSpecificationHandle(row));
            var signature = metadata.GetBlobReader(specification.Signature);
            _ = signature.ReadSignatureHeader(); // Skip the header.
            var argumentCount = signature.ReadCompressedInteger();
            if (argumentCount != 1)
                continue;

            var typeCode = signature.ReadSignatureTypeCode();
            if (typeCode == SignatureTypeCode.TypeHandle)
                yield return signature.ReadTypeHandle();
        }
    }
}

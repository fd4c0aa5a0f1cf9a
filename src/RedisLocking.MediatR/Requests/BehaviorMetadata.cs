using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace RedisLocking.Requests;

/// <summary>Reads how an assembly uses the behaviors of specific requests, without loading it. Requests are identified by their full names.</summary>
internal sealed class BehaviorMetadata(MetadataReader metadata)
{
    private static readonly string[] TryAddMethods = ["TryAddTransient", "TryAddScoped", "TryAddSingleton"];

    /// <summary>Returns the requests that appear in the behavior interface or the generic base class of one of the assembly's classes.</summary>
    public IEnumerable<string> GetRequestsWithBehaviorClass()
    {
        var types = metadata.TypeDefinitions.Select(metadata.GetTypeDefinition).ToList();
        var interfaces = types.SelectMany(static type => type.GetInterfaceImplementations())
            .Select(handle => metadata.GetInterfaceImplementation(handle).Interface);
        var baseTypes = types.Select(static type => type.BaseType);
        return GetRequests(ReadGenericTypes(interfaces)).Concat(ReadGenericTypes(baseTypes).Select(static type => type.FirstArgument));
    }

    /// <summary>Returns the requests whose behavior interface is a type argument of a <c>TryAdd</c> call.</summary>
    /// <remarks>The metadata doesn't reveal the arguments of the other overloads, and a wrong guess would remove a lock. RL0013 reports those calls.</remarks>
    public IEnumerable<string> GetConditionallyRegisteredRequests() => GetRequests(ReadTryAddServiceTypes());

    private static IEnumerable<string> GetRequests(IEnumerable<GenericType> types) => types
        .Where(static type => type.Definition is "MediatR.IPipelineBehavior`2" or "MediatR.IStreamPipelineBehavior`2")
        .Select(static behavior => behavior.FirstArgument);

    private IEnumerable<GenericType> ReadTryAddServiceTypes()
    {
        var rows = Enumerable.Range(1, metadata.GetTableRowCount(TableIndex.MethodSpec));
        var calls = rows.Select(MetadataTokens.MethodSpecificationHandle).Select(metadata.GetMethodSpecification);
        foreach (var call in calls.Where(call => IsTryAddMethod(call.Method)))
        {
            var signature = metadata.GetBlobReader(call.Signature);
            _ = signature.ReadSignatureHeader();
            _ = signature.ReadCompressedInteger(); // The number of type arguments.
            if (ReadGenericType(signature) is { } type)
                yield return type;
        }
    }

    private bool IsTryAddMethod(EntityHandle handle)
    {
        if (handle.Kind != HandleKind.MemberReference)
            return false;

        var method = metadata.GetMemberReference((MemberReferenceHandle)handle);
        return TryAddMethods.Contains(metadata.GetString(method.Name))
            && GetFullName(method.Parent).StartsWith("Microsoft.Extensions.DependencyInjection.", StringComparison.Ordinal);
    }

    private IEnumerable<GenericType> ReadGenericTypes(IEnumerable<EntityHandle> types) => types
        .Where(static handle => handle.Kind == HandleKind.TypeSpecification)
        .Select(handle => metadata.GetTypeSpecification((TypeSpecificationHandle)handle))
        .Select(type => ReadGenericType(metadata.GetBlobReader(type.Signature)))
        .OfType<GenericType>();

    // Returns null unless the signature is a generic type whose first argument is a non-generic class or struct.
    private GenericType? ReadGenericType(BlobReader signature)
    {
        var typeCode = signature.ReadSignatureTypeCode();
        if (typeCode != SignatureTypeCode.GenericTypeInstance)
            return null;

        _ = signature.ReadSignatureTypeCode(); // Class or struct.
        var definition = signature.ReadTypeHandle();
        _ = signature.ReadCompressedInteger(); // The number of type arguments.
        var argumentCode = signature.ReadSignatureTypeCode();
        return argumentCode == SignatureTypeCode.TypeHandle ? new GenericType(GetFullName(definition), GetFullName(signature.ReadTypeHandle())) : null;
    }

    // Returns the name in the format of Type.FullName, or an empty string if the handle isn't a named type.
    private string GetFullName(EntityHandle handle)
    {
        switch (handle)
        {
            case { Kind: HandleKind.TypeDefinition, IsNil: false }:
                var definition = metadata.GetTypeDefinition((TypeDefinitionHandle)handle);
                return FormatName(definition.GetDeclaringType(), definition.Namespace, definition.Name);
            case { Kind: HandleKind.TypeReference, IsNil: false }:
                var reference = metadata.GetTypeReference((TypeReferenceHandle)handle);
                return FormatName(reference.ResolutionScope, reference.Namespace, reference.Name);
            default:
                return "";
        }
    }

    private string FormatName(EntityHandle parent, StringHandle typeNamespace, StringHandle name) => GetFullName(parent) is { Length: > 0 } declaringType
        ? $"{declaringType}+{metadata.GetString(name)}"
        : $"{metadata.GetString(typeNamespace)}.{metadata.GetString(name)}".TrimStart('.');

    private sealed record GenericType(string Definition, string FirstArgument);
}

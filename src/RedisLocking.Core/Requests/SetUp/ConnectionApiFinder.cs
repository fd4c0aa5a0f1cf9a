using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>Finds the driver methods and classes with which an assembly can open a database connection.</summary>
internal static class ConnectionApiFinder
{
    // An application might reference a data source type only to configure EF Core. The type alone is therefore ignored, but calls to its methods aren't.
    public static string[] Find(MetadataReader metadata)
    {
        var methods =
            from member in metadata.MemberReferences.Select(metadata.GetMemberReference)
            let method = metadata.GetString(member.Name)
            where method is "OpenConnection" or "OpenConnectionAsync" or "CreateConnection" or "CreateCommand" or "CreateBatch"
            where member.Parent.Kind == HandleKind.TypeReference
            let type = GetName((TypeReferenceHandle)member.Parent)
            where type is "DbProviderFactory" or "DbDataSource" or "NpgsqlDataSource" or "MySqlDataSource"
            select $"{type}.{method}";
        var classes =
            from handle in metadata.TypeReferences
            let type = GetName(handle)
            where type is "NpgsqlConnection" or "MySqlConnection" or "SqliteConnection" or "SqlConnection"
            where IsUsed(metadata, handle)
            select type;
        return [.. methods, .. classes];

        string GetName(TypeReferenceHandle type) => metadata.GetString(metadata.GetTypeReference(type).Name);
    }

    // An assembly also references the parameter types of the methods that it calls, such as the optional callback of a health check. That isn't a use.
    // Checking only for calls to the class wouldn't be enough, because an injected connection can be used through its base class or Dapper.
    private static bool IsUsed(MetadataReader metadata, TypeReferenceHandle type)
    {
        var members = metadata.MemberReferences.Select(metadata.GetMemberReference);
        if (members.Any(member => member.Parent == type || Returns(metadata, member, type)))
            return true;

        // Searching for the encoded type also finds it in generic arguments. An accidental match only causes a warning.
        var builder = new BlobBuilder();
        new SignatureTypeEncoder(builder).Type(type, isValueType: false);
        var encodedType = builder.ToArray();
        return GetDeclaredSignatures(metadata).Any(signature => metadata.GetBlobBytes(signature).AsSpan().IndexOf(encodedType) >= 0);
    }

    // A method signature starts with a header, the numbers of type parameters and parameters, and the return type (ECMA-335, II.23.2.1).
    private static bool Returns(MetadataReader metadata, MemberReference member, TypeReferenceHandle type)
    {
        var signature = metadata.GetBlobReader(member.Signature);
        var header = signature.ReadSignatureHeader();
        if (header.IsGeneric)
            _ = signature.ReadCompressedInteger();
        if (header.Kind == SignatureKind.Method)
            _ = signature.ReadCompressedInteger();

        var typeCode = signature.ReadSignatureTypeCode();
        return typeCode == SignatureTypeCode.TypeHandle && signature.ReadTypeHandle() == type;
    }

    /// <summary>Gets the signatures of the assembly's fields and methods, and the type arguments of the generic methods that it calls.</summary>
    private static IEnumerable<BlobHandle> GetDeclaredSignatures(MetadataReader metadata)
    {
        var fields = metadata.FieldDefinitions.Select(field => metadata.GetFieldDefinition(field).Signature);
        var methods = metadata.MethodDefinitions.Select(method => metadata.GetMethodDefinition(method).Signature);
        var typeArguments = Enumerable.Range(1, metadata.GetTableRowCount(TableIndex.MethodSpec))
            .Select(row => metadata.GetMethodSpecification(MetadataTokens.MethodSpecificationHandle(row)).Signature);
        return fields.Concat(methods).Concat(typeArguments);
    }
}

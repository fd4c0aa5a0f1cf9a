using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Reads the metadata of a gRPC method through reflection, because this package doesn't reference gRPC.</summary>
internal static class GrpcMethods
{
    private const string MetadataTypeName = "Grpc.AspNetCore.Server.GrpcMethodMetadata";

    public static bool IsMetadata(object metadata) => metadata.GetType().FullName == MetadataTypeName;

    /// <summary>Gets the service class and the method that handles the call.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "gRPC keeps the public methods of a service, because it binds them by name too.")]
    public static MemberInfo[] GetMembers(object metadata)
    {
        var type = Type.GetType(MetadataTypeName + ", Grpc.AspNetCore.Server");
        if (type?.GetProperty("ServiceType")?.GetValue(metadata) is not Type service)
            return [];
        if (type.GetProperty("Method")?.GetValue(metadata) is not { } call)
            return [];

        var name = Type.GetType("Grpc.Core.IMethod, Grpc.Core.Api")?.GetProperty("Name")?.GetValue(call) as string;
        return [service, .. service.GetMethods().Where(method => method.Name == name)];
    }
}

using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Fencing;

/// <summary>Recognizes the ADO.NET, Entity Framework Core and Dapper methods that RL0005 treats as database writes.</summary>
internal sealed class DatabaseTypes(Compilation compilation)
{
    private readonly INamedTypeSymbol? _command = compilation.GetTypeByMetadataName("System.Data.IDbCommand");
    private readonly INamedTypeSymbol? _context = compilation.GetTypeByMetadataName("Microsoft.EntityFrameworkCore.DbContext");
    private readonly INamedTypeSymbol? _dapper = compilation.GetTypeByMetadataName("Dapper.SqlMapper");

    public bool IsAnyReferenced => _command is not null || _context is not null || _dapper is not null;

    public bool IsWrite(IMethodSymbol method) => method.Name switch
    {
        "ExecuteNonQuery" or "ExecuteNonQueryAsync" => IsAssignableTo(method.ContainingType, _command),
        "SaveChanges" or "SaveChangesAsync" => IsAssignableTo(method.ContainingType, _context),
        "Execute" or "ExecuteAsync" => LockingTypes.AreSame(method.ContainingType, _dapper),
        _ => false,
    };

    private static bool IsAssignableTo(INamedTypeSymbol type, INamedTypeSymbol? expected)
    {
        if (expected is null)
            return false;
        for (var parent = type; parent is not null; parent = parent.BaseType)
        {
            if (LockingTypes.AreSame(parent, expected))
                return true;
        }

        return type.AllInterfaces.Any(implemented => LockingTypes.AreSame(implemented, expected));
    }
}

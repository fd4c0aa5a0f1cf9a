using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Internal;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>
/// Adds the fence table and the response table after <c>OnModelCreating</c>, unless that method has already added them. This is a convention because a model
/// customizer would replace another library's customizer.
/// </summary>
internal sealed class LockingTablesConvention : IConventionSetPlugin, IModelFinalizingConvention
{
    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
        // Run first, so that the other conventions also apply to the tables.
        conventionSet.ModelFinalizingConventions.Insert(0, this);
        return conventionSet;
    }

    [SuppressMessage("Usage", "EF1001", Justification = "No public constructor of a ModelBuilder takes a model.")]
    public void ProcessModelFinalizing(IConventionModelBuilder modelBuilder, IConventionContext<IConventionModelBuilder> context)
    {
        // EF Core builds the model of the migrations history table with the same conventions, but without the dependencies of a context. Skip that model.
        if (modelBuilder.Metadata is Model { ScopedModelDependencies: not null } model && model.FindEntityType(LockingTables.FenceEntity) is null)
            new ModelBuilder(model).AddLockingTables();
    }
}

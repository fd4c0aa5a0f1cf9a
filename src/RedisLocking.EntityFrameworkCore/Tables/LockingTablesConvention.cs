using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Internal;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Adds the two tables after <c>OnModelCreating</c>, unless that has added them. Unlike a model customizer, it replaces no other library's.</summary>
internal sealed class LockingTablesConvention : IConventionSetPlugin, IModelFinalizingConvention
{
    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
        // The other conventions must see the tables.
        conventionSet.ModelFinalizingConventions.Insert(0, this);
        return conventionSet;
    }

    [SuppressMessage("Usage", "EF1001", Justification = "No public constructor of a ModelBuilder takes a model.")]
    public void ProcessModelFinalizing(IConventionModelBuilder modelBuilder, IConventionContext<IConventionModelBuilder> context)
    {
        // EF builds the model of its migrations' history with the same conventions, but without the dependencies of a context.
        if (modelBuilder.Metadata is Model { ScopedModelDependencies: not null } model && model.FindEntityType(LockingTables.FenceEntity) is null)
            new ModelBuilder(model).AddLockingTables();
    }
}
